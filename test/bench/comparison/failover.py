"""How long an ensemble acknowledges nothing when its leader is killed: paced writers that move to another server when
theirs is lost, as any client would."""

import asyncio
import signal
import time

WRITER_COUNT = 9
PACE_S = 0.005  # between an acknowledgement and the next write of the same writer
LEAD_TIME_S = 1.0  # of undisturbed load
WATCH_S = 12.0  # after the kill, at most
RECOVERY_COUNT = 1000  # so many acknowledgements after the kill show that the outage has ended
# The same for all systems. etcd holds a call for 7 s if its leader dies, so a longer one would measure the writers' patience.
DEADLINE_S = 0.25
RETRY_S = 0.005


class Record:
    """What the writers saw."""

    def __init__(self):
        self.acknowledged_at = []
        self.losses = []  # (when, member) of connections that ended
        self.is_over = False  # asked besides the cancellation, which wait_for may swallow

    def longest_gap_s(self, since):
        times = sorted(self.acknowledged_at)
        gaps = [(late - early, early) for early, late in zip(times, times[1:]) if late >= since]
        return max(gaps)[0]


async def write_for_ever(ensemble, number, record):
    """Starts at one member; moves on to the next when the connection is lost or nothing comes."""
    key = f"/failover{number}"
    at = number
    while not record.is_over:
        member = ensemble.members[at % len(ensemble.members)]
        client = None
        try:
            client = await asyncio.wait_for(ensemble.connect(member), DEADLINE_S)
            while not record.is_over:
                await asyncio.wait_for(client.write(key, b"x" * 100), DEADLINE_S)
                record.acknowledged_at.append(time.monotonic())
                await asyncio.sleep(PACE_S)
        except (OSError, asyncio.TimeoutError):
            if client is not None:
                record.losses.append((time.monotonic(), member))
            at += 1
            await asyncio.sleep(RETRY_S)
        finally:
            if client is not None:
                client.close()


async def kill_under_load(ensemble, leader, how):
    record = Record()
    for number in range(WRITER_COUNT):
        await ensemble.first_answer(ensemble.members[0], lambda client, n=number: client.create(f"/failover{n}"))
    writers = [asyncio.create_task(write_for_ever(ensemble, number, record)) for number in range(WRITER_COUNT)]
    await asyncio.sleep(LEAD_TIME_S)
    killed_at = time.monotonic()
    leader.process.send_signal(how)
    recovered_count = len(record.acknowledged_at) + RECOVERY_COUNT
    while len(record.acknowledged_at) < recovered_count:
        if time.monotonic() > killed_at + WATCH_S:
            raise SystemExit(f"{ensemble.name}: writes have not resumed {WATCH_S:g} s after the leader was killed")
        await asyncio.sleep(0.1)
    record.is_over = True
    for writer in writers:
        writer.cancel()
    await asyncio.gather(*writers, return_exceptions=True)
    return record, killed_at


def measure(ensemble, how):
    """Figures of one fail-over after the signal `how`; the ensemble must be complete."""
    leader = ensemble.leader()
    record, killed_at = asyncio.run(kill_under_load(ensemble, leader, how))
    leader.end(signal.SIGKILL)
    gap_s = record.longest_gap_s(killed_at)
    survivors_lost = sum(1 for when, member in record.losses if when >= killed_at and member is not leader)
    return {"failover_gap_ms": gap_s * 1000, "failover_connections_lost": survivors_lost}
