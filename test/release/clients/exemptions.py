"""The intended differences between the gateway and its document. docs/protocols/http.md states them."""

import schemathesis

# The second is the same error, if the request has a media type that the document does not list.
SERVER_ERRORS = ("ST101", "ST102")
INVALID_ACCEPTED = "ST201"
VALID_REJECTED = "ST202"


@schemathesis.hook
def filter_failure(context, failure, case, response):
    if failure.code == INVALID_ACCEPTED:
        # No format covers both int64 and uint64, but a bigint does.
        if case.path == "/topics/dev.Meter.cbor":
            total = case.body.get("total") if isinstance(case.body, dict) else None
            return not (isinstance(total, int) and abs(total) >= 2**63)
        # The document has the canonical form of ProtoJSON, but a parser must accept other spellings too.
        return not case.path.endswith(".protobuf")
    # JSON Schema cannot say which integers a double holds.
    if failure.code == VALID_REJECTED:
        return "does not fit a double" not in response.text
    # A timeout such as 1ms can expire, and then these are the documented responses.
    if failure.code in SERVER_ERRORS and "timeout" in (case.query or {}):
        return response.status_code not in (503, 504)
    return True
