"""All suites, in the order of the table."""

from suites import go_clients, java, kafkajs, librdkafka, python_clients

BY_NAME = {suite.name: suite for module in (java, librdkafka, go_clients, kafkajs, python_clients)
           for suite in module.SUITES}
