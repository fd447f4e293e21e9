package org.trestle.feature.edge.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;

/** Raises alarms for edges that this node cannot reach, and for edges that are draining. */
public final class EdgeAlarms implements AlarmTracker.Source {
    public static final String EDGE_UNREACHABLE = "edgeUnreachable";
    public static final String EDGE_DRAINING = "edgeDraining";

    /** How long a tunnel may be down before the alarm is raised. A restart of the edge takes less time. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private final String node;
    private final Supplier<List<LinkState>> links;

    public EdgeAlarms(String node, Supplier<List<LinkState>> links) {
        this.node = node;
        this.links = links;
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        for (LinkState link : links.get()) {
            String name = link.edge().name();
            LinkFailure failure = link.failure();
            if (link.edge().draining()) {
                alarms.add(new Alarm(
                        EDGE_DRAINING,
                        name,
                        "error",
                        "the edge " + name + " is draining and refuses new clients",
                        "run \"edge undrain " + name + "\" when its maintenance is over"
                                + (link.site().isEmpty()
                                        ? ""
                                        : ", or \"site undrain " + link.site() + "\" if its whole site was drained")));
            } else if (!link.up() && failure != null && link.age().compareTo(GRACE_PERIOD) >= 0) {
                alarms.add(new Alarm(
                        EDGE_UNREACHABLE,
                        name,
                        failure.kind() == LinkFailure.Kind.WRONG_KEY || failure.kind() == LinkFailure.Kind.REJECTED
                                ? "authenticationFailure"
                                : "connectFailure",
                        "the tunnel from " + node + " to edge " + name + " ("
                                + link.edge().endpoint() + ") " + failure.description(),
                        failure.kind().remedy()));
            }
        }
        return alarms;
    }
}
