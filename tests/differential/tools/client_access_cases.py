"""kafka-delegation-tokens and kafka-client-metrics."""

import re

from case import Case, Suite, failing, unordered
from steps import allow

TOOLS = "org.apache.kafka.tools."
HMAC = r"[A-Za-z0-9+/]{86}=="
CREATE = "$ALICE --create --max-life-time-period"


def without_secrets(text):
    text = re.sub(rf"^\S+ +{HMAC}", "ID HMAC", text, flags=re.MULTILINE)
    text = re.sub(r"(?<=tokenId : )\S+", "ID", re.sub(HMAC, "HMAC", text))
    return unordered(re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d", "DATE", text))


def new_token(side):
    side.variables["HMAC"] = re.search(HMAC, side.run(f"kafka-delegation-tokens {CREATE} -1"))[0]


SUITES = [
    Suite("kafka-delegation-tokens", TOOLS + "DelegationTokenCommand", fold=without_secrets, setup=[new_token],
          settings={"delegation.token.secret.key": "key"}, effect=["kafka-delegation-tokens $ALICE --describe"], cases=[
        f"{CREATE} -1", f"{CREATE} 3600000 --renewer-principal User:bob --renewer-principal User:eve",
        Case(f"{CREATE} -1 --owner-principal User:bob", fails=True, says="DelegationTokenAuthorizationException"),
        Case(f"{CREATE} -1 --owner-principal User:bob", before=[allow("CreateTokens", "--user-principal User:bob")]),
        "$ALICE --describe --owner-principal User:eve", "$ALICE --describe --owner-principal User:nobody",
        Case("$ALICE --describe", differs="`--describe` without `--owner-principal`"),
        "$ALICE --renew --hmac $HMAC --renew-time-period -1",
        "$ALICE --expire --hmac $HMAC --expiry-time-period 600000",
        "$ALICE --expire --hmac $HMAC --expiry-time-period -1",
        Case("$ALICE --renew --hmac $HMAC --renew-time-period -1", fails=True, says="DelegationTokenNotFoundException"),
        *failing("$ALICE", "--describe", "$ALICE --create", "$ALICE --renew --hmac $HMAC", f"{CREATE} -1 --hmac $HMAC",
                 f"{CREATE} -1 --renewer-principal bob", "$ALICE --expire --hmac '?' --expiry-time-period -1"),
    ]),
    Suite("kafka-client-metrics", TOOLS + "ClientMetricsCommand",
          fold=lambda text: unordered(re.sub(r"(?<![\w-])[\w-]{22}(?![\w-])", "NAME", text)),
          effect=["kafka-client-metrics --describe"], cases=[
        "--list", "--describe", "--describe --name none",
        "--alter --name a --metrics org.apache.kafka.producer.,org.apache.kafka.consumer. --interval 1000",
        "--alter --name b --metrics '*' --match 'client_id=app.*,client_software_name=apache-kafka-java'",
        "--alter --name a --interval ''", "--alter --generate-name --interval 60000",
        "--list", "--describe", "--describe --name b", "--delete --name a", "--delete --name none",
        *failing("", "--alter --interval 1000", "--alter --name a --generate-name", "--alter --name a --interval x",
                 "--alter --name a --interval 1", "--alter --name a --match nonsense=1", "--delete",
                 "--list --name a", "--describe --interval 1000", "$ALICE --alter --name a --interval 1000"),
    ]),
]
