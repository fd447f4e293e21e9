package org.trestle.xmpp.handover;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.UserSession;

/** Gets the current joins of a call's participants from their nodes, so that one node can send them in order. Thread-safe. */
final class JoinFetcher {
    private static final String SUBJECT = "call-joins";
    /** This limits the size of a response, because a join can have 48 KiB. */
    private static final int MAX_JOINS_PER_REQUEST = 16;
    /** How long a fetched join may take to reach the bridge. */
    private static final Duration TRANSIT_TIME = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final CallJoinStore joins;
    private final Timers timers;
    private final BiPredicate<Stanza, UserSession> isAllowed;
    /** The calls and users whose joins this node has just returned. */
    private final Map<List<Jid>, Object> inTransit = new ConcurrentHashMap<>();

    /** @param isAllowed whether a join may be repeated; its sender otherwise counts as having left */
    JoinFetcher(Pools pools, Endpoints endpoints, CallJoinStore joins, BiPredicate<Stanza, UserSession> isAllowed) {
        this.cluster = pools.cluster();
        this.endpoints = endpoints;
        this.joins = joins;
        this.timers = pools.timers();
        this.isAllowed = isAllowed;
        cluster.rpc().register(SUBJECT, this::answer);
    }

    /**
     * Returns the join of each session by its ID, or unavailable presence if it has left the call. A session is missing if it could not
     * be asked, for example during its failover.
     */
    CompletableFuture<Map<String, Presence>> fetch(Jid call, List<Binding> sessions) {
        Map<String, Presence> found = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> requests = new ArrayList<>();
        sessions.stream().collect(Collectors.groupingBy(Binding::node)).forEach((node, ofNode) -> {
            for (int start = 0; start < ofNode.size(); start += MAX_JOINS_PER_REQUEST) {
                int end = Math.min(ofNode.size(), start + MAX_JOINS_PER_REQUEST);
                requests.add(request(node, call, ofNode.subList(start, end), found));
            }
        });
        return CompletableFuture.allOf(requests.toArray(CompletableFuture[]::new))
                .handle((done, unreachable) -> found);
    }

    private CompletableFuture<?> request(NodeId node, Jid call, List<Binding> sessions, Map<String, Presence> found) {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, call.toString());
        sessions.forEach(each -> StanzaCodec.text(out, each.session()));
        return cluster.rpc()
                .call(node, SUBJECT, ByteBufUtil.getBytes(out))
                .thenAccept(response -> {
                    ByteBuf in = Unpooled.wrappedBuffer(response);
                    while (in.isReadable()) {
                        found.put(StanzaCodec.text(in), (Presence) StanzaCodec.read(in.readSlice(in.readInt())));
                    }
                })
                .toCompletableFuture();
    }

    private CompletionStage<byte[]> answer(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        Jid call = Jid.of(StanzaCodec.text(in));
        CompletableFuture<ByteBuf> response = CompletableFuture.completedFuture(Unpooled.buffer());
        while (in.isReadable()) {
            if (endpoints.get(StanzaCodec.text(in)) instanceof ClientSession session) {
                response = response.thenCombine(
                        CompletableFuture.supplyAsync(() -> joinOf(session, call), session::onLoop), (out, join) -> {
                            join.ifPresent(presence -> write(out, session.id(), presence));
                            return out;
                        });
            }
        }
        return response.thenApply(ByteBufUtil::getBytes);
    }

    private static void write(ByteBuf out, String session, Presence join) {
        ByteBuf encoded = Unpooled.buffer();
        StanzaCodec.write(encoded, join);
        StanzaCodec.text(out, session);
        out.writeInt(encoded.readableBytes()).writeBytes(encoded);
    }

    private Optional<Presence> joinOf(ClientSession session, Jid call) {
        if (session.isClosed() || session.isSuperseded() || session.isRestoring() || session.isClaimingOwedStanzas()) {
            return Optional.empty();
        }
        Presence join = joins.joinOf(session, call);
        if (join == null || !isAllowed.test(join, session)) {
            return Optional.of(Presence.of(Presence.Type.UNAVAILABLE, session.address(), call));
        }
        List<Jid> key = List.of(call, session.address());
        Object token = new Object();
        inTransit.put(key, token);
        timers.after(TRANSIT_TIME, () -> inTransit.remove(key, token));
        return Optional.of(join);
    }

    /** Returns whether a stanza from a user of this node could overtake that user's repeated join. */
    boolean isInTransit(Jid call, Jid user) {
        return inTransit.containsKey(List.of(call, user));
    }
}
