package org.trestle.operations.diagnostics.alarms;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.feature.turn.TurnCapability;

/** Raises an alarm if XMPP is disabled on this node or has failed to start, or if its TURN relay is enabled but not running. */
public final class ServiceNotRunningAlarms implements AlarmTracker.Source {
    public static final String XMPP_DISABLED = "xmppDisabled";

    private final String node;
    private final BooleanSupplier xmpp;
    private final Supplier<@Nullable String> xmppFailure;
    private final Supplier<@Nullable String> relay;

    /**
     * @param node the name of this node
     * @param xmpp whether the XMPP service is enabled
     * @param xmppFailure supplies the reason why XMPP has failed to start, or null
     * @param relay supplies the reason why the enabled relay is not running, or null
     */
    public ServiceNotRunningAlarms(
            String node,
            BooleanSupplier xmpp,
            Supplier<@Nullable String> xmppFailure,
            Supplier<@Nullable String> relay) {
        this.node = node;
        this.xmpp = xmpp;
        this.xmppFailure = xmppFailure;
        this.relay = relay;
    }

    @Override
    public List<Alarm> now() {
        List<Alarm> alarms = new ArrayList<>();
        String failure = xmppFailure.get();
        if (!xmpp.getAsBoolean()) {
            alarms.add(new Alarm(
                    XMPP_DISABLED,
                    node,
                    "serviceUnavailable",
                    "XMPP is disabled on " + node,
                    "run \"xmpp enable\" on that node"));
        } else if (failure != null) {
            alarms.add(new Alarm(
                    XMPP_DISABLED,
                    node,
                    "serviceUnavailable",
                    "XMPP has failed to start on " + node + ": " + failure,
                    "fix the cause, then run \"xmpp restart\" on that node"));
        }
        String reason = relay.get();
        if (reason != null) {
            alarms.add(new Alarm(
                    TurnCapability.RELAY_STOPPED,
                    node,
                    "serviceUnavailable",
                    node + ": " + reason,
                    "fix the cause, then run \"turn restart\" on that node"));
        }
        return alarms;
    }
}
