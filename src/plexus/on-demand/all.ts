/** All code that loads on demand, as one chunk for pages. */
export * as control from "../control-services.ts";
export * as requests from "../requests/request-service.ts";
