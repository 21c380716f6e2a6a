/** The decoded content of an envelope, independent of its layout. */
import { Span } from "../span.ts";

/** The reader of a layout fills in all of these or, if the envelope is invalid, none. */
export interface EnvelopeFields {
  /** The position of the topic, without its NUL. */
  readonly topic: Span;
  readonly payload: Span;
  /** Whether there is an id. If not, its parts are 0. */
  labelled: boolean;
  originHigh: number;
  originLow: number;
  sequence: number;
  hops: number;
}

/** Returns empty fields. */
export function noFields(): EnvelopeFields {
  return {
    topic: new Span(),
    payload: new Span(),
    labelled: false,
    originHigh: 0,
    originLow: 0,
    sequence: 0,
    hops: 0,
  };
}

/** Marks the envelope as having no id. */
export function clearId(fields: EnvelopeFields): void {
  fields.labelled = false;
  fields.originHigh = 0;
  fields.originLow = 0;
  fields.sequence = 0;
  fields.hops = 0;
}
