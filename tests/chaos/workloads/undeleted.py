"""Creates a topic, writes a record, commits an offset, deletes the topic and undeletes it, every other time renamed.

The topic must have the record and the offset at the end. A step with an unknown outcome could take effect later, so
its topic is given up. So is one whose copies were lost in the trash, which the undelete reports.
"""

import itertools

import history
from confluent_kafka.admin import AdminClient
from kafka_clients import Context

from workloads import Workload, recreated
from workloads.admin import relay


def undelete(context: Context, admin: AdminClient, topic: str, new_name: str) -> bool:
    if not recreated.run_steps(context, recreated.fill_steps(context, admin, topic)):
        return False
    if not relay(context, "topic", "delete", topic, "--yes") or context.stopping.wait(recreated.PAUSE_SECONDS):
        return False
    if relay(context, "topic", "undelete", topic, "--as", new_name):
        return True
    # A topic that came back without a complete copy would stay offline.
    relay(context, "topic", "delete", new_name, "--purge", "--yes")
    return False


def undelete_topics(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 3})
    for number in itertools.count():
        topic = f"undeleted-{number}"
        new_name = topic if number % 2 == 0 else f"{topic}-renamed"
        if undelete(context, admin, topic, new_name):
            history.add_event(context.history, "undeleted", "undeleted", topic=new_name)
        if context.stopping.is_set():
            return


WORKLOAD = Workload("undeleted", None, [undelete_topics],
                    finish=lambda context: recreated.record_ends(context, "undeleted"))
