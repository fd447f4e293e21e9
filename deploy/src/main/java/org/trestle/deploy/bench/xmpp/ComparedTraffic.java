package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.deploy.bench.Aim;
import org.trestle.deploy.bench.Workload;

/** Measures one kind of traffic, and its cost relative to another kind that is measured immediately before. */
final class ComparedTraffic implements Workload<XmppContender> {
    private final Traffic.Kind kind;
    private final Traffic.Kind other;
    private final String difference;
    private final Aim aim;
    private final Predicate<XmppContender> suits;
    private final Traffic.Seconds seconds;

    private ComparedTraffic(
            Traffic.Kind kind,
            Traffic.Kind other,
            String difference,
            Aim aim,
            Predicate<XmppContender> suits,
            Traffic.Seconds seconds) {
        this.kind = kind;
        this.other = other;
        this.difference = difference;
        this.aim = aim;
        this.suits = suits;
        this.seconds = seconds;
    }

    static ComparedTraffic webSockets(Traffic.Seconds seconds) {
        return new ComparedTraffic(
                Traffic.Kind.WEB_SOCKETS,
                Traffic.Kind.SECURED_CLIENTS,
                "over TLS",
                Aim.atMost(XmppBench.OURS, 1.5),
                server -> server.clients().equals(server.otherClients()),
                seconds);
    }

    /** Measures the cost of resumption. In a cluster, each resumable session is replicated to a standby node. */
    static ComparedTraffic resumable(Traffic.Seconds seconds) {
        return new ComparedTraffic(
                Traffic.Kind.RESUMABLE,
                Traffic.Kind.CLIENTS,
                "without resumption",
                Aim.atMost(XmppBench.OURS_ON_THREE, 2.2),
                server -> !server.name().equals(XmppBench.OURS_ON_TWO),
                seconds);
    }

    @Override
    public String title() {
        return kind.title();
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public int seconds() {
        return 2 * seconds.all();
    }

    @Override
    public boolean suits(XmppContender server) {
        return suits.test(server);
    }

    @Override
    public Sample run(XmppContender server) throws IOException {
        Sample before = new Traffic(other, seconds).run(server);
        Sample sample = new Traffic(kind, seconds).run(server);
        return new Sample(
                sample.value(),
                sample.note(),
                new Side(
                        "CPU relative to the same workload " + difference,
                        sample.value() / before.value(),
                        String.format(Locale.ROOT, "%.2f µs %s", before.value(), difference),
                        List.of(aim)));
    }
}
