import { expect, test } from "vitest";
import { bytesOf, hexOf } from "../../../test/support/zmtp/recorder.ts";
import { PeerError } from "../../util/errors.ts";
import { NonceChecker, NonceCounter } from "./curve-nonce.ts";

test("RFC 26, Connection Nonces: this end counts from 1 on", () => {
  const nonces = new NonceCounter();
  expect(hexOf(nonces.next())).toBe("0000000000000001");
  expect(hexOf(nonces.next())).toBe("0000000000000002");
});

test("RFC 26, Connection Nonces: each of the peer is greater than the one before", () => {
  const nonces = new NonceChecker();
  const rising = ["0000000000000001", "0000000000000005", "00000000ffffffff", "0000000100000000"];
  for (const nonce of rising) expect(hexOf(nonces.check(bytesOf(nonce)))).toBe(nonce);
  for (const nonce of rising) expect(() => nonces.check(bytesOf(nonce))).toThrow(PeerError);
  nonces.check(bytesOf("ffffffffffffffff"));
});
