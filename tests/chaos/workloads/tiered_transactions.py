"""As `transactions`, on a tiered topic, with one producer fewer and the consumer of `tiered`."""

from history import Guarantee

from workloads import Workload, tiered, transactions

WORKLOAD = Workload("tiered-transactions", Guarantee(transactional=True, tiered=True), [
    lambda context: transactions.transact(context, 1),
    lambda context: transactions.abandon(context, 3),
    tiered.follow_late,
], topic_configs=tiered.CONFIGS, settle=transactions.settle)
