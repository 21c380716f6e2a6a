"""Prints the device classes of the installed Home Assistant as JSON. An empty unit means none."""
import json

from homeassistant.components.binary_sensor import BinarySensorDeviceClass
from homeassistant.components.sensor import const

numbers = {}
for name in sorted(set(const.SensorDeviceClass) - const.NON_NUMERIC_DEVICE_CLASSES):
    units = const.DEVICE_CLASS_UNITS.get(name)
    numbers[name] = {
        "units": units and sorted(unit or "" for unit in units),
        "stateClasses": sorted(const.DEVICE_CLASS_STATE_CLASSES[name]),
    }
print(json.dumps({"numbers": numbers, "booleans": sorted(BinarySensorDeviceClass)}))
