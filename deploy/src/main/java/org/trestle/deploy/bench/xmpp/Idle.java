package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.Aim;
import org.trestle.deploy.bench.Cost;
import org.trestle.deploy.bench.Workload;

/** Measures the memory of idle, logged-in clients. */
final class Idle implements Workload<XmppContender> {
    private static final int SETTLE_SECONDS = 5;

    private final Way way;
    private final int count;

    Idle(Way way, int count) {
        this.way = way;
        this.count = count;
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "%,d idle connections, %s", count, way.title());
    }

    @Override
    public String unit() {
        return "KiB/connection";
    }

    @Override
    public boolean fresh() {
        return true;
    }

    @Override
    public int seconds() {
        return count / 300;
    }

    @Override
    public boolean suits(XmppContender server) {
        return server.clients().equals(server.otherClients());
    }

    @Override
    public List<Aim> aims() {
        int most = switch (way) {
            case PLAIN -> 12;
            case TLS -> 25;
            case WEB_SOCKET -> 30;
        };
        return List.of(Aim.atMost(XmppBench.OURS, most));
    }

    @Override
    public Sample run(XmppContender server) throws IOException {
        try (XmppLoad load = new XmppLoad()) {
            long before = Cost.of(server.processes()).memoryBytes();
            List<LoadStream> streams = Logins.logins(load, server, way, count, "idle");
            Traffic.after(load, SETTLE_SECONDS);
            long after = Cost.of(server.processes()).memoryBytes();
            streams.forEach(LoadStream::close);
            return new Sample(
                    (after - before) / 1024.0 / count, String.format(Locale.ROOT, "%d MiB in total", after >> 20));
        }
    }
}
