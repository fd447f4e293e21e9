package org.trestle.operations.diagnostics.alarms;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.sessions.LoginRefusalCause;

/** Raises an alarm for each call bridge or gateway that this node keeps refusing and that is not connected to any node. */
public final class BridgeAlarms implements AlarmTracker.Source {
    public static final String BRIDGE_REFUSED = "xmppRegistrationFailure";
    public static final String COMPONENT_REFUSED = "xmppComponentRefused";

    private final CallBridges callBridges;
    private final Supplier<List<String>> domains;
    private final ClusterSessionDirectory directory;
    private final Supplier<List<RejectedRequestSummary<LoginRefusalCause>>> refusals;
    private final Supplier<Instant> clock;
    private final BridgeLoginRecoveryTracker resolvedRefusals;
    private final UnconfiguredComponentAlarms unknownBridges = new UnconfiguredComponentAlarms();
    private final RetryTracker retries = new RetryTracker();

    /**
     * @param domains the domains under which call bridges may connect
     * @param refusals the refused logins on this node, newest first
     */
    public BridgeAlarms(
            CallBridges callBridges,
            Supplier<List<String>> domains,
            ClusterSessionDirectory directory,
            Supplier<List<RejectedRequestSummary<LoginRefusalCause>>> refusals,
            BridgeLoginRecoveryTracker resolvedRefusals,
            Supplier<Instant> clock) {
        this.callBridges = callBridges;
        this.domains = domains;
        this.directory = directory;
        this.refusals = refusals;
        this.clock = clock;
        this.resolvedRefusals = resolvedRefusals;
    }

    @Override
    public List<Alarm> now() {
        Instant now = clock.get();
        Instant since = now.minus(RetryTracker.MAX_SILENCE);
        List<RejectedRequestSummary<LoginRefusalCause>> recent = retries.retrying(
                refusals.get().stream()
                        .filter(line -> line.cause().component() && line.last().isAfter(since))
                        .toList(),
                line -> UnconfiguredComponentAlarms.isUnknownBridge(line)
                        && resolvedRefusals.hasAnyConnectedSince(line.last()),
                now);
        if (recent.isEmpty()) {
            return List.of();
        }
        List<Alarm> alarms = new ArrayList<>();
        Set<String> known = new HashSet<>();
        for (String name : callBridges.componentNames()) {
            for (String jid : ComponentAddresses.all(name, domains.get())) {
                String shown = TerminalEscaper.quoted(jid, RejectedRequestTracker.MAX_NAME_LENGTH);
                known.add(shown);
                if (directory.attachments(jid).isEmpty()) {
                    recent.stream()
                            .filter(line -> shown.equals(line.username())
                                    && !UnconfiguredComponentAlarms.isUnknownBridge(line)
                                    && resolvedRefusals.isUnresolved(line.last(), name, jid))
                            .findFirst()
                            .ifPresent(line -> alarms.add(
                                    alarm(jid, line, callBridges.gateways().exists(name))));
                }
            }
        }
        List<RejectedRequestSummary<LoginRefusalCause>> unknown = recent.stream()
                .filter(line -> !known.contains(String.valueOf(line.username())))
                .toList();
        alarms.addAll(unknownBridges.alarms(unknown, since));
        return alarms;
    }

    private static Alarm alarm(String jid, RejectedRequestSummary<LoginRefusalCause> line, boolean gateway) {
        return new Alarm(
                BRIDGE_REFUSED,
                jid,
                "authenticationFailure",
                (gateway ? "the component " : "the call bridge ") + jid + " at " + line.address() + " cannot connect: "
                        + line.detail(),
                "configure it with the secret that \"xmpp " + (gateway ? "component" : "callbridge")
                        + " list --show-secrets\" shows");
    }
}
