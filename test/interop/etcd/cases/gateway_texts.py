"""The JSON gateway itself: paths, verbs, forms of input, texts of errors."""

from vocabulary import *


def post(path, body):
    return Request("POST", path, body)


case(
    "numbers may be strings and names may be in both styles",
    post("/v3/kv/put", '{"key":"YQ==","value":"MQ==","lease":"0","prev_kv":true}').answers(200, {}),
    post("/v3/kv/put", '{"key":"YQ==","value":"Mg==","lease":0,"prevKv":true}').answers(
        200, {"prev_kv": {"value": b"1"}}
    ),
    post("/v3/kv/range", '{"key":"AA==","rangeEnd":"AA==","countOnly":true}').answers(200, {"count": 1}),
    post("/v3/kv/range", '{"key":"YQ==","limit":"7","sort_order":1,"sort_target":"MOD"}').answers(200, {"count": 1}),
    post("/v3/kv/range", '{"key":"YQ==","limit":1e0}').differs("integer-forms"),
    post("/v3/kv/range", '{"key":"YQ==","range_end":null,"limit":null}').answers(200, {"count": 1}),
)
case(
    "unknown fields are ignored",
    post("/v3/kv/range", '{"key":"YQ==","colour":"red","more":{"a":[1,2,{}]}}').answers(200, {}),
    post("/v3/kv/txn", '{"success":[{"request_range":{"key":"YQ==","x":1}}]}').answers(200, {"succeeded": True}),
)
case(
    "a missing body is an empty message",
    post("/v3/kv/txn", None).answers(200, {"succeeded": True}),
    post("/v3/kv/range", None).answers(400, {"error": "etcdserver: key is not provided"}),
    post("/v3/lease/leases", "").answers(200, {}),
    post("/v3/lease/leases", "{}").answers(200, {}),
    post("/v3/lease/leases", " \n").answers(200, {}),
)
case(
    "base64 may be URL-safe or without padding",
    put(b"\xfb\xff", b"1"),
    post("/v3/kv/range", '{"key":"+/8="}').answers(200, {"count": 1}),
    post("/v3/kv/range", '{"key":"-_8="}').differs("base64-forms"),
    post("/v3/kv/range", '{"key":"+/8"}').differs("base64-forms"),
    post("/v3/kv/range", '{"key":"?"}').differs("malformed-json"),
    post("/v3/kv/range", '{"key":"YQ=="}'),
)
for body in (
    "{no",
    "[]",
    "7",
    '"x"',
    '{"key":7}',
    '{"key":"YQ==","limit":"x"}',
    '{"key":"YQ==","limit":true}',
    '{"key":"YQ==","limit":1.5}',
    '{"key":"YQ==","serializable":"yes"}',
    '{"key":"YQ==","serializable":1}',
    '{"key":"YQ==","sort_order":"UP"}',
    '{"key":"YQ=="',
    '{"key":{"a":1}}',
    '{"key":["YQ=="]}',
    '{"limit":99999999999999999999,"key":"YQ=="}',
    "{'key':'YQ=='}",
):
    case(f"the malformed request {body}", post("/v3/kv/range", body).differs("malformed-json"))
for body in ("null", '{"key":"YQ=="}}', '{"key":"YQ=="}{"key":"YQ=="}', '{"key":"YQ==","key":"Yg=="}'):
    case(f"the odd request {body}", post("/v3/kv/range", body))
case(
    "paths and verbs that do not exist",
    Request("GET", "/v3/kv/range").answers(405),
    Request("PUT", "/v3/kv/range", "{}").answers(405),
    Request("DELETE", "/v3/kv/range").answers(405),
    post("/v3/kv/nothing", "{}").answers(404),
    post("/v3/kv/range/", "{}").answers(404),
    post("/v3/", "{}").answers(404),
    post("/v3/KV/range", "{}").answers(404),
    Request("GET", "/").answers(404),
    Request("GET", "/nothing").answers(404),
    post("/nothing", "{}").answers(404),
)
case(
    "the path of earlier releases",
    put(b"a", b"1"),
    post("/v3beta/kv/range", '{"key":"YQ=="}').answers(200, {"count": 1}),
    Request("GET", "/v3beta/kv/range").answers(405),
)
case("a query is ignored", post("/v3/kv/range?key=YQ==", '{"key":"Yg=="}'))
case(
    "errors of a write",
    post("/v3/kv/put", '{"value":"MQ=="}').answers(400, {"code": 3}),
    post("/v3/kv/put", '{"key":"%"}').differs("malformed-json"),
)
case(
    "health and version answer GET only",
    post("/health", "").answers(405),
    post("/version", "").answers(405),
)
