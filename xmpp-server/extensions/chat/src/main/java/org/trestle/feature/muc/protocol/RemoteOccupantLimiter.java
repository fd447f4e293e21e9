package org.trestle.feature.muc.protocol;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.base.budget.Principal;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.FederationGateway;

/**
 * Limits the room memory that users of other servers can occupy. They may not create rooms, and the number of remote
 * occupants is limited per registrable domain and in total. Thread-safe.
 */
public final class RemoteOccupantLimiter implements RoomListener {
    private record Seat(BareJid room, String session) {}

    private final RoomStore store;
    private final Supplier<FederationGateway> federation;
    private final Map<Seat, String> domains = new HashMap<>();
    private final Map<String, Integer> counts = new HashMap<>();
    private final Object lock = new Object();

    public RemoteOccupantLimiter(RoomStore store, Supplier<FederationGateway> federation) {
        this.store = store;
        this.federation = federation;
    }

    /** Counts the current remote occupants, and registers as a listener to keep the counts up to date. */
    public void start() {
        store.listen(this);
        store.all().forEach(live -> live.occupants().forEach(occupant -> onJoined(live.address(), occupant, false)));
    }

    /** Refuses a remote user who would create the room or exceed a limit. Any other sender passes. */
    void checkJoin(LiveRoom live, Jid user, String session) throws RoomException {
        if (!FederationGateway.isRemoteSession(session) || live.occupantOf(session) != null) {
            return;
        }
        RoomException.when(
                live.room() == null || store.isAbandoned(live),
                StanzaError.Condition.NOT_ALLOWED,
                "only users of this server may create rooms here");
        synchronized (lock) {
            if (!admits(user)) {
                // Recount before refusing the join. The counts may be too high, because installing a Raft snapshot
                // removes occupants without leave events.
                List.copyOf(domains.keySet()).stream()
                        .filter(seat -> store.at(seat.room()).occupantOf(seat.session()) == null)
                        .forEach(this::remove);
            }
            RoomException.when(
                    !admits(user),
                    StanzaError.Condition.RESOURCE_CONSTRAINT,
                    "too many users of other servers are in the rooms of this server; try again later");
        }
    }

    private boolean admits(Jid user) {
        return federation
                .get()
                .admitsOccupant(counts.getOrDefault(Principal.registrableDomain(user.domain()), 0), domains.size());
    }

    @Override
    public void onJoined(BareJid room, Occupant occupant, boolean isLocal) {
        if (FederationGateway.isRemoteSession(occupant.session())) {
            String domain = Principal.registrableDomain(occupant.jid().domain());
            synchronized (lock) {
                if (domains.put(new Seat(room, occupant.session()), domain) == null) {
                    counts.merge(domain, 1, Integer::sum);
                }
            }
        }
    }

    @Override
    public void onLeft(BareJid room, Occupant occupant, boolean isLocal) {
        if (FederationGateway.isRemoteSession(occupant.session())) {
            synchronized (lock) {
                remove(new Seat(room, occupant.session()));
            }
        }
    }

    private void remove(Seat seat) {
        String domain = domains.remove(seat);
        if (domain != null) {
            counts.computeIfPresent(domain, (same, count) -> count == 1 ? null : count - 1);
        }
    }
}
