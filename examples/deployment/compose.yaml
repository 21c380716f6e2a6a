services:
  nats:
    image: nats:2

  sensor:
    build: .
    command: ["node", "sensor.js"]
    environment:
      PLEXO_VIA: "nats://nats:4222?waitForServer"
    init: true
    restart: on-failure
    stop_grace_period: 15s
    depends_on: [nats]

  logger:
    build: .
    command: ["node", "logger.js"]
    environment:
      PLEXO_VIA: "nats://nats:4222?waitForServer"
    init: true
    restart: on-failure
    depends_on: [nats]
