package org.trestle.feature.turn.external;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.feature.turn.external.ExternalTurnServerStatus.Status;

/** Raises alarms for unusable external TURN servers. It tests an allocation on each server once a minute, and
 * after a change of the servers. */
public final class ExternalTurnAlarms implements AlarmTracker.Source, AutoCloseable {
    public static final String RELAY_UNAVAILABLE = "turnServerUnavailable";
    public static final String RELAY_CREDENTIALS_REFUSED = "turnCredentialsRefused";

    private static final Logger log = LoggerFactory.getLogger(ExternalTurnAlarms.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    /** The delay before the first check, which gives a server that starts together with this node time to come up. */
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(10);

    private final ExternalTurnServerStore relays;
    private final Timers timers;
    private final ExecutorService thread;
    private volatile Map<ExternalTurnServer, Alarm> alarms = Map.of();
    private volatile @Nullable List<ExternalTurnServer> checked;
    private volatile boolean open = true;

    public ExternalTurnAlarms(ExternalTurnServerStore relays, Timers timers) {
        this.relays = relays;
        this.timers = timers;
        this.thread = BoundedExecutors.create("relay-alarms", 1, 1);
    }

    public void begin() {
        timers.after(INITIAL_DELAY, this::scheduleCheck);
    }

    private void scheduleCheck() {
        if (!open) {
            return;
        }
        submitCheck();
        timers.after(CHECK_INTERVAL, this::scheduleCheck);
    }

    private void submitCheck() {
        try {
            thread.execute(this::check);
        } catch (RejectedExecutionException busy) {
            log.debug("postponed the check of the external TURN servers: {}", busy.getMessage());
        }
    }

    public void check() {
        List<ExternalTurnServer> servers = relays.list();
        checked = servers;
        Map<ExternalTurnServer, Alarm> found = new HashMap<>();
        for (ExternalTurnServer relay : servers) {
            Status status = open ? relays.condition(relay, timers.now()).status() : Status.SUCCESS;
            if (status != Status.SUCCESS) {
                found.put(relay, alarm(relay, status));
            }
        }
        alarms = Map.copyOf(found);
    }

    private static Alarm alarm(ExternalTurnServer relay, Status status) {
        String name = "the TURN server " + relay.serverHost();
        return switch (status) {
            case AUTHENTICATION_FAILURE ->
                new Alarm(
                        RELAY_CREDENTIALS_REFUSED,
                        relay.id(),
                        status.apiName(),
                        name + " refuses the credentials that clients are given for it",
                        "set its username and password, or its sharedSecret, to the values configured on "
                                + "that server (/api/v1/turnServers/" + relay.id() + ")");
            case DNS_FAILURE ->
                new Alarm(
                        RELAY_UNAVAILABLE,
                        relay.id(),
                        status.apiName(),
                        name + " cannot be resolved in DNS",
                        "correct its serverAddress or its DNS record");
            case CONNECT_FAILURE, SUCCESS ->
                new Alarm(
                        RELAY_UNAVAILABLE,
                        relay.id(),
                        status.apiName(),
                        name + " does not respond or refuses to relay",
                        "check that it is running and that its port is reachable from this node "
                                + "(/api/v1/turnServers/" + relay.id() + "/status)");
        };
    }

    @Override
    public List<Alarm> now() {
        List<ExternalTurnServer> servers = relays.list();
        if (checked != null && !servers.equals(checked)) {
            submitCheck();
        }
        return servers.stream().map(alarms::get).filter(Objects::nonNull).toList();
    }

    @Override
    public void close() {
        open = false;
        thread.shutdownNow();
    }
}
