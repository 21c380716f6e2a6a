/** plexo over an MQTT broker. */
import { MqttGanglion } from "plexo/mqtt";
import type { Link } from "./plexo.ts";

export function mqttLink(qos: 0 | 1): Link {
  const connect = async (port: number): Promise<MqttGanglion> => {
    const ganglion = new MqttGanglion({ port, qos });
    await ganglion.opened;
    return ganglion;
  };
  return { listen: async (port) => ({ ganglion: await connect(port), port }), connect };
}
