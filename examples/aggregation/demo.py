"""Collects two sites' files on a central cluster, kills one site's cluster, and fails its consumer over."""

from examples.scaffold.example import Example, check, parse, run, step
from examples.scaffold.servers import Barnabas, connect_worker, java

SITES = ("east", "west")
TOPICS = ("logs", "metrics")


def lines(site: str, topic: str, numbers: range) -> list[str]:
    if topic == "metrics":
        return [f"requests {number}" for number in numbers]
    return [f"{'INFO' if number % 5 else 'ERROR'} {site} request {number}" for number in numbers]


def errors(numbers: range) -> list[str]:
    return [line for line in lines("east", "logs", numbers) if line.startswith("ERROR")]


def demo(example: Example) -> None:
    def append(numbers: range) -> None:
        for site in SITES:
            for topic in TOPICS:
                with (example.directory / f"{site}-{topic}.txt").open("a") as file:
                    file.writelines(f"{line}\n" for line in lines(site, topic, numbers))

    step("Start three clusters")
    clusters = {name: Barnabas(example, name, nodes=1) for name in (*SITES, "central")}
    east, west, central = clusters.values()

    step("Start a Connect worker at each site, which follows a log file and a metrics file")
    append(range(100))
    for site in SITES:
        clusters[site].cli("topic", "create", *TOPICS, "--partitions", 1)
        port = example.free_ports()
        worker = example.render("worker.properties", SITE=site, BOOTSTRAP=clusters[site].bootstrap, REST_PORT=port)
        connect_worker(example, port, worker, *(
            example.render("file-source.properties", TOPIC=topic, FILE=f"{site}-{topic}.txt") for topic in TOPICS))

    step("Start the alerts consumer on east")
    on_east = example.python("alerts.py", east.bootstrap, "east")
    example.wait("it has read the log", lambda: east.committed("alerts") == 100)

    step("Start MirrorMaker 2, and wait until central has the topics and the consumer's offset")
    java(example, "org.apache.kafka.connect.mirror.MirrorMaker",
         example.render("mirror-maker.properties", EAST=east.bootstrap, WEST=west.bootstrap, CENTRAL=central.bootstrap))
    copies = [f"{site}.{topic}" for site in SITES for topic in TOPICS]
    example.wait("the topics exist on central", lambda: set(copies) <= set(central.cli("topic", "list", "-q")))
    example.wait("the offset is translated", lambda: central.committed("alerts") == 100)
    central.show("group", "describe", "alerts")
    totals = example.python("totals.py", central.bootstrap)

    step("Write more lines, then kill east's cluster and its consumer")
    append(range(100, 200))
    example.wait("the consumer reads new lines", lambda: len(on_east.lines()) > len(errors(range(100))))
    east.control("kill", "all")
    on_east.kill()

    step("Start the consumer on central, and write more lines during the outage")
    on_central = example.python("alerts.py", central.bootstrap, "east")
    append(range(200, 300))
    example.wait("west's lines arrive", lambda: len(central.read("west.logs")) >= 300)
    print(f"central has 300 log lines of west, and {len(central.read('east.logs'))} of east")

    step("Restart east's cluster. Connect and MirrorMaker deliver the rest")
    east.control("restart", "all")
    example.wait("all lines arrive", lambda: errors(range(300))[-1] in on_central.lines()
                 and len(totals.lines()) >= 600 and all(len(central.read(copy)) >= 300 for copy in copies))

    step("Check the result")
    check("central has every line of both sites once, in order", [central.read(copy) for copy in copies],
          [lines(site, topic, range(300)) for site in SITES for topic in TOPICS])
    check(f"the totals cover both sites: {totals.lines()[-1]}", parse(totals.lines())[-1],
          {"requests": 2 * sum(range(300))})
    before, after = on_east.lines(), on_central.stop()
    check(f"the consumer missed no alert: {len(before)} on east, {len(after)} on central, "
          f"{len(set(before) & set(after))} on both", {*before, *after}, set(errors(range(300))))
    check("it resumed at a translated offset, not at the start", set(after) & set(errors(range(100))), set())


run(demo)
