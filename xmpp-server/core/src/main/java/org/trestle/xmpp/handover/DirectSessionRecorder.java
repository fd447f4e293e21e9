package org.trestle.xmpp.handover;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** Keeps the {@link DirectSession}s of a pool's calls current. The sessions of a room's participants need no record. Thread-safe. */
final class DirectSessionRecorder {
    /** The new sessions of one account or of one foreign domain. */
    private static final RateLimit ADDITIONS = new RateLimit(600, Duration.ofMinutes(1));

    private static final int MAX_SESSIONS_PER_PEER = 64;
    private static final int MAX_ID_CHARS = 256;

    private final CallRecordStore records;
    private final BridgeInstances instances;
    private final Timers timers;
    private final KeyedRateLimiter additions;
    private final Supplier<BooleanSupplier> serviceWatch;

    /** @param serviceWatch see {@link CallRecorder#watchService} */
    DirectSessionRecorder(CallRecordStore records, BridgeInstances instances, Supplier<BooleanSupplier> serviceWatch) {
        this.serviceWatch = serviceWatch;
        this.records = records;
        this.instances = instances;
        this.timers = instances.pools().timers();
        this.additions = new KeyedRateLimiter(ADDITIONS, timers::nanos);
    }

    /** Notes a stanza in either direction between an instance's address and a peer. Returns the commit, if there is one. */
    @Nullable
    CompletableFuture<?> onStanza(Stanza stanza, Jid address, Jid peer, String session) {
        if (!instances.pools().isPool(address.domain())) {
            return null;
        }
        Jid call = address.bare();
        String id = Objects.toString(stanza.id(), "");
        boolean isFromPeer = peer.equals(stanza.from());
        if (stanza instanceof Presence presence) {
            return presence.type() == Presence.Type.UNAVAILABLE && isFromPeer
                    ? change(call, peer, each -> each.peer().equals(peer), false)
                    : null;
        }
        return switch (AddressUse.of(stanza)) {
            case NONE -> change(call, peer, each -> each.isAnsweredBy(id, isFromPeer), !stanza.isError());
            case EXCHANGE -> onActivity(stanza, address, peer, session);
            default -> null;
        };
    }

    /** Records a Jingle session that is about to be offered. Returns null if it has been recorded, or needs no record. */
    @Nullable
    CompletableFuture<?> onInitiation(Stanza request, Jid address, Jid peer, String session) {
        String sid = Objects.toString(
                Objects.requireNonNull(AddressUse.jingleOf(request)).attribute("sid"), "");
        String at = instances.idAt(address, session);
        boolean isKnown = records.findDirectSessions(address.bare(), peer).stream()
                .anyMatch(each -> each.sid().equals(sid) && each.instance().equals(at));
        return isKnown || sid.isEmpty() ? null : open(sid, request, address, peer, session);
    }

    private @Nullable CompletableFuture<?> onActivity(Stanza stanza, Jid address, Jid peer, String session) {
        Element jingle = AddressUse.jingleOf(stanza);
        String sid = jingle == null ? "" : Objects.toString(jingle.attribute("sid"), "");
        return switch (jingle == null ? "" : Objects.toString(jingle.attribute("action"), "")) {
            case "session-terminate" ->
                change(address.bare(), peer, each -> each.sid().equals(sid), false);
            case "", "session-accept" -> open(sid, stanza, address, peer, session);
            default -> null;
        };
    }

    private @Nullable CompletableFuture<?> open(String sid, Stanza request, Jid address, Jid peer, String session) {
        String id = Objects.toString(request.id(), "");
        Jid call = address.bare();
        Seat seat = records.findSeat(call, peer);
        if ((seat != null && seat.isPresent()) || sid.length() > MAX_ID_CHARS || id.length() > MAX_ID_CHARS) {
            return null;
        }
        Instant now = timers.now();
        List<DirectSession> ofPeer = records.findDirectSessions(call, peer);
        DirectSession known = ofPeer.stream()
                .filter(each -> each.sid().equals(sid))
                .findFirst()
                .orElse(null);
        if (known != null
                && !known.isJingle()
                && known.changed().plus(DirectSession.RENEWAL_INTERVAL).isAfter(now)) {
            return null;
        }
        boolean isLocal = instances.bindingOf(peer) != null;
        // Half of the table is reserved for the seats.
        if (ofPeer.size() >= MAX_SESSIONS_PER_PEER
                || (known == null && records.size() >= CallRecordStore.MAX_ROWS / 2)
                || !additions.tryAcquire(isLocal ? peer.bare().toString() : peer.domain())) {
            return null;
        }
        DirectSession fresh = new DirectSession(
                peer, sid, address, id, peer.equals(request.from()), instances.idAt(call, session), isLocal, now);
        BooleanSupplier isCurrent = serviceWatch.get();
        return records.update(call, record -> {
            if (isCurrent.getAsBoolean()) {
                record.onDirectSession(fresh);
            }
        });
    }

    /** Renews or ends the matching sessions of a peer. */
    private @Nullable CompletableFuture<?> change(
            Jid call, Jid peer, Predicate<DirectSession> matches, boolean continues) {
        if (!records.isUpdating(call)
                && records.findDirectSessions(call, peer).stream().noneMatch(matches)) {
            return null;
        }
        Predicate<DirectSession> isMeant =
                matches.and(each -> each.peer().bare().equals(peer.bare()));
        return records.update(call, record -> {
            if (continues) {
                record.directSessions.replaceAll((key, each) -> isMeant.test(each) ? each.renewed(timers.now()) : each);
            } else {
                record.directSessions.values().removeIf(isMeant);
            }
        });
    }
}
