"""Renders each template of a JSON file with each of its payloads, by Home Assistant's engine.

Prints a list for each template: the text, false for an undefined value, or null for another error.
"""
import asyncio
import json
import logging
import sys
import warnings

from homeassistant.core import HomeAssistant
from homeassistant.helpers.template import Template


def render(template, payload):
    try:
        template.ensure_valid()
        return template.async_render_with_possible_json_value(payload, False)
    except Exception:
        return None


async def main():
    logging.disable()
    warnings.simplefilter("ignore")
    hass = HomeAssistant(sys.argv[2])
    with open(sys.argv[1], encoding="utf-8") as file:
        cases = json.load(file)
    templates = [(Template(source, hass), payloads) for source, payloads in cases]
    print(json.dumps([[render(template, each) for each in payloads] for template, payloads in templates]))


asyncio.run(main())
