"""The greedy clients of etcd's protocol."""

import time

from comparison.clients import Refused
from fairness import etcd_wire as etcd
from fairness.etcd_wire import field, message
from fairness.link import NUMBER, numbered
from fairness.trial import Row, Trial, idle, require_success

KEY_COUNT = 1_000_000
WATCH_COUNT = 100_000
OPERATION_COUNT_MAX = 128
LEASE = 32
LEASED, PLAIN = b"/g/leased/", b"/g/plain/"
COUNT_ONLY = field(9, True)
CREATED = field(3, True)  # the end of a WatchResponse that confirms a watch


def prefix(start: bytes) -> bytes:
    """Returns the fields key and range_end for a prefix that ends with a slash."""
    return field(1, start) + field(2, start[:-1] + b"0")


def put(key: bytes, size: int) -> bytes:
    return field(1, key) + field(2, b"x" * size)


def txn_puts(start: bytes, count: int, size: int, lease: int = 0) -> list[bytes]:
    """Returns the fewest Txns that put `count` keys."""
    puts = numbered(field(2, field(2, put(start + NUMBER, size) + field(3, lease))), count)
    return [message(*puts[at:at + OPERATION_COUNT_MAX]) for at in range(0, count, OPERATION_COUNT_MAX)]


def put_leased_keys(trial: Trial) -> None:
    with etcd.Channel(trial.port) as channel:
        channel.call(etcd.GRANT, message(field(1, 86_400), field(2, LEASE)))
        require_success(channel.pipeline(etcd.TXN, txn_puts(LEASED, trial.scaled(KEY_COUNT), 32, LEASE), 16))


def put_plain_keys(trial: Trial) -> None:
    with etcd.Channel(trial.port) as channel:
        require_success(channel.pipeline(etcd.TXN, txn_puts(PLAIN, trial.scaled(KEY_COUNT), 32), 16))


def put_and_delete_keys(trial: Trial) -> None:
    put_plain_keys(trial)
    with etcd.Channel(trial.port) as channel:
        call_and_wait(channel, etcd.DELETE_RANGE, message(prefix(PLAIN)))


def call_and_wait(channel: etcd.Channel, method: bytes, request: bytes) -> int:
    """Returns the number of errors. etcd fails a call after 7 s but continues it; a later Put then shows its end."""
    _, errors = channel.pipeline(method, [request], 1)
    while errors and channel.pipeline(etcd.PUT, [message(put(b"/g/barrier", 1))], 1)[1]:
        time.sleep(0.01)
    return errors


def repeat(trial: Trial, depth: int, method: bytes, request: bytes) -> None:
    with etcd.Channel(trial.port) as channel, trial.measured():
        trial.add(*channel.pipeline(method, trial.repeated(request), depth))


def delete_keys(trial: Trial, start: bytes, method: bytes, request: bytes) -> None:
    with etcd.Channel(trial.port) as channel:
        with trial.measured():
            trial.add(trial.scaled(KEY_COUNT), call_and_wait(channel, method, request))
        if left := etcd.integers(channel.call(etcd.RANGE, message(prefix(start), COUNT_ONLY))).get(4):
            raise Refused(f"{left} keys were not deleted")


def whole_range(trial: Trial) -> None:
    repeat(trial, 2, etcd.RANGE, message(prefix(LEASED)))


def range_count(trial: Trial) -> None:
    repeat(trial, 16, etcd.RANGE, message(prefix(LEASED), COUNT_ONLY))


def lease_keys(trial: Trial) -> None:
    repeat(trial, 2, etcd.TIME_TO_LIVE, message(field(1, LEASE), field(2, True)))


def revoke(trial: Trial) -> None:
    delete_keys(trial, LEASED, etcd.REVOKE, message(field(1, LEASE)))


def delete_range(trial: Trial) -> None:
    delete_keys(trial, PLAIN, etcd.DELETE_RANGE, message(prefix(PLAIN)))


def compact(trial: Trial) -> None:
    """Compacts the whole history. With `physical`, etcd answers after it has removed the revisions."""
    with etcd.Channel(trial.port) as channel:
        response = channel.call(etcd.PUT, message(put(b"/g/barrier", 1)))
        revision = etcd.integers(response[2:])[3]  # the response has only its header
        with trial.measured():
            trial.add(1, call_and_wait(channel, etcd.COMPACT, message(field(1, revision), field(2, True))))


def txn(trial: Trial) -> None:
    repeat(trial, 64, etcd.TXN, *txn_puts(b"/g/txn/", OPERATION_COUNT_MAX, 32))


def big_txn(trial: Trial) -> None:
    """A request has 1.54 MB; the limit is 1.57 MB."""
    repeat(trial, 8, etcd.TXN, *txn_puts(b"/g/txn/", OPERATION_COUNT_MAX, trial.scaled(12_000)))


def big_puts(trial: Trial) -> None:
    repeat(trial, 32, etcd.PUT, message(put(b"/g/large", trial.scaled(1_000_000))))


def put_flood(trial: Trial) -> None:
    repeat(trial, 2000, etcd.PUT, message(put(b"/g/small", 100)))


def key_watches(trial: Trial) -> None:
    count = trial.scaled(WATCH_COUNT)
    requests = b"".join(numbered(message(field(1, field(1, b"/g/watched/" + NUMBER))), count))
    with trial.measured():
        while trial.has_time():
            with etcd.Channel(trial.port) as channel:
                stream = channel.start(etcd.WATCH, requests, half_closes=False, keeps_body=True)
                errors = channel.await_messages(stream, count, CREATED)
                trial.add(count - errors, errors)


def fan_out(trial: Trial) -> None:
    """Sends the next Put when all events of the last one have arrived."""
    count, key = trial.scaled(WATCH_COUNT), b"/g/watched"
    with etcd.Channel(trial.port) as channel:
        stream = channel.start(etcd.WATCH, message(field(1, field(1, key))) * count, half_closes=False, keeps_body=True)
        errors = channel.await_messages(stream, count, CREATED)
        require_success((count - errors, errors))
        with trial.measured():
            for request in trial.repeated(message(put(key, 8))):
                channel.call(etcd.PUT, request)
                errors = channel.await_messages(stream, count, b"x" * 8)
                trial.add(count - errors, errors)


ROWS = (
    Row("etcd-idle", "", idle),
    Row("range", "ranges", whole_range, put_leased_keys),
    Row("range-count", "counts", range_count, put_leased_keys),
    Row("lease-keys", "lists", lease_keys, put_leased_keys),
    Row("revoke", "keys", revoke, put_leased_keys),
    Row("delete-range", "keys", delete_range, put_plain_keys, provides=put_and_delete_keys),
    Row("compact", "compactions", compact, put_and_delete_keys),
    Row("key-watches", "watches", key_watches),
    Row("fan-out", "events", fan_out),
    Row("put-flood", "puts", put_flood),
    Row("txn", "txns", txn),
    Row("big-txn", "txns", big_txn),
    Row("big-puts", "puts", big_puts),
)
