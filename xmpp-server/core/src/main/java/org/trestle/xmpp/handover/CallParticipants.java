package org.trestle.xmpp.handover;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * The participants of a bridge's calls at one moment. A user counts from the commit of its directed presence, which precedes the join,
 * until the bridge has received its departure or has removed it. Counting scans the whole session directory.
 *
 * @param byCall the calls that have participants
 * @param recorded those of them in which the bridge has received a participant's join, according to their records, or that are direct
 * @param direct those of them that have a {@link DirectSession}, and therefore cannot move
 */
public record CallParticipants(Map<Jid, Set<Jid>> byCall, Set<Jid> recorded, Set<Jid> direct) {
    /** @param domain the address of a bridge, or an empty string for all */
    public static CallParticipants of(Cluster cluster, String domain) {
        Map<Jid, Set<Jid>> byCall = new HashMap<>();
        for (Binding session : cluster.directory()
                .matching(each -> !SessionAvailabilityCodec.components(each).isEmpty())) {
            for (Jid address : SessionAvailabilityCodec.components(session)) {
                if (address.local() != null
                        && (domain.isEmpty() || address.domain().equals(domain))) {
                    byCall.computeIfAbsent(address.bare(), first -> new HashSet<>())
                            .add(BareJid.of(session.account()).withResource(session.resource()));
                }
            }
        }
        Set<Jid> recorded = new HashSet<>();
        Set<Jid> direct = new HashSet<>();
        for (CallRecord record : CallRecordStore.read(cluster.tables(), domain)) {
            Set<Jid> users = byCall.computeIfAbsent(record.call, first -> new HashSet<>());
            for (Seat seat : record.seats()) {
                if (seat.state == Seat.State.LEFT) {
                    users.remove(seat.user);
                } else {
                    users.add(seat.user);
                    recorded.add(record.call);
                }
            }
            for (DirectSession session : record.directSessions.values()) {
                if (!session.hasPeerGone(cluster)) {
                    users.add(session.peer());
                    recorded.add(record.call);
                    direct.add(record.call);
                }
            }
        }
        byCall.values().removeIf(Set::isEmpty);
        return new CallParticipants(byCall, recorded, direct);
    }

    public int count(Jid call) {
        return byCall.getOrDefault(call, Set.of()).size();
    }
}
