/** For the router. The other code for calls loads on demand, so the router must not import it. */
export { isCopy } from "../protocol/requests/call-mark.ts";
