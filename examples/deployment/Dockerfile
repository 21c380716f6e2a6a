FROM node:22-slim AS build
WORKDIR /app
COPY package.json package-lock.json plexo.tgz ./
RUN npm ci
COPY tsconfig.json *.ts ./
RUN npx tsc && npm prune --omit=dev

FROM node:22-slim
WORKDIR /app
COPY --from=build /app ./
USER node
CMD ["node", "sensor.js"]
