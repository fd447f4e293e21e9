package org.trestle.node.alarms;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Directory;
import org.trestle.node.people.Cause;
import org.trestle.node.people.Settled;
import org.trestle.turn.journal.Printable;
import org.trestle.turn.journal.RefusalBook;
import org.trestle.turn.journal.RefusalLine;

/** Raises an alarm for each call bridge that this node has recently refused and that is not connected to any node. */
public final class BridgeAlarms implements Alarms.Source {
    private static final Duration LATELY = Duration.ofMinutes(10);

    private final CallBridges callBridges;
    private final Supplier<List<String>> domains;
    private final Directory directory;
    private final Supplier<List<RefusalLine<Cause>>> refusals;
    private final Supplier<Instant> clock;
    private final Settled settled;
    private final StrangeBridges strangers = new StrangeBridges();

    /**
     * @param domains the domains under which call bridges may connect
     * @param refusals the refused logins on this node, newest first
     */
    public BridgeAlarms(
            CallBridges callBridges,
            Supplier<List<String>> domains,
            Directory directory,
            Supplier<List<RefusalLine<Cause>>> refusals,
            Settled settled,
            Supplier<Instant> clock) {
        this.callBridges = callBridges;
        this.domains = domains;
        this.directory = directory;
        this.refusals = refusals;
        this.clock = clock;
        this.settled = settled;
    }

    @Override
    public List<Alarm> now() {
        Instant since = clock.get().minus(LATELY);
        List<RefusalLine<Cause>> lately = refusals.get().stream()
                .filter(line -> line.cause().isOfComponent() && line.last().isAfter(since))
                .toList();
        if (lately.isEmpty()) {
            return List.of();
        }
        List<Alarm> alarms = new ArrayList<>();
        Set<String> known = new HashSet<>();
        for (CallBridge bridge : callBridges.list()) {
            for (String domain : domains.get()) {
                String jid = bridge.name() + "." + domain;
                String shown = Printable.quoted(jid, RefusalBook.NAME_SHOWN);
                known.add(shown);
                if (directory.attachments(jid).isEmpty()) {
                    lately.stream()
                            .filter(line -> shown.equals(line.username())
                                    && !StrangeBridges.isStrange(line)
                                    && settled.isOpen(line.last(), bridge.name(), jid))
                            .findFirst()
                            .ifPresent(line -> alarms.add(alarm(jid, line)));
                }
            }
        }
        List<RefusalLine<Cause>> strange = lately.stream()
                .filter(line -> !known.contains(String.valueOf(line.username())) && settled.isOpen(line.last()))
                .toList();
        alarms.addAll(strangers.alarms(strange, since));
        return alarms;
    }

    private static Alarm alarm(String jid, RefusalLine<Cause> line) {
        return new Alarm(
                Alarm.BRIDGE_REFUSED,
                jid,
                "authenticationFailure",
                "the call bridge " + jid + " at " + line.address() + " cannot connect: " + line.detail(),
                "configure it with the secret that \"xmpp callbridge list --show-secrets\" shows");
    }
}
