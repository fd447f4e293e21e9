package org.trestle.xmpp.route.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.JoinedCalls;
import org.trestle.xmpp.session.JoinedCalls.Join;

/**
 * Makes a user, the cluster and a bridge agree on whether that user is in a call. It compares each session's {@link JoinedCalls} with the
 * program that is connected now, so it depends on no event that a failover could hide. Thread-safe.
 *
 * <ul>
 *   <li>A user whom the cluster has removed departs as soon as the bridge is connected.
 *   <li>A program that has not confirmed a join may have restarted, and gets a self-ping in the user's name (XEP-0410).
 *   <li>Some libraries answer every ping themselves, and others none. If such a program later refuses a participant's message, every
 *       participant sends the call one without content, which a room refuses only for strangers (XEP-0045 7.4).
 * </ul>
 *
 * <p>Only an answer that denies the join removes the user. The calls of pools and handovers are rebuilt instead, and are not checked.
 */
public final class CallReconciler {
    private static final String ID_PREFIX = "call-check-";

    /** The RPC that names a call whose program seems to have forgotten a participant. */
    private static final String DOUBT_SUBJECT = "call-in-doubt";

    /** Whack discards stanzas when 1,000 wait for its threads. */
    private static final int MAX_CHECKS_PER_TICK = 250;

    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();
    private static final Set<String> DENIALS = Set.of("not-acceptable", "item-not-found", "gone");

    /** Tells a session that it has left a call. Runs on the session's event loop. */
    interface Remover {
        void remove(ClientSession session, Jid occupant);
    }

    /** A question that has not been answered conclusively. A program that has received a message is not asked again. */
    private record Check(Join join, String id, boolean isMessage) {}

    private final RouterDependencies node;
    private final Cluster cluster;
    private final StanzaRouter router;
    private final Remover remover;
    private final AtomicLong lastId = new AtomicLong();

    /** The sessions that have joined a call, with their open checks by call. Only a session's event loop changes those. */
    private final Map<ClientSession, Map<Jid, Check>> sessions = new ConcurrentHashMap<>();

    private final Set<Jid> doubted = ConcurrentHashMap.newKeySet();

    CallReconciler(RouterDependencies node, StanzaRouter router, Remover remover) {
        this.node = node;
        this.cluster = node.cluster();
        this.router = router;
        this.remover = remover;
        cluster.rpc().register(DOUBT_SUBJECT, request -> {
            doubted.add(Jid.of(new String(request, UTF_8)));
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /** Called after a session has received presence, or has moved to this node. */
    void track(ClientSession session) {
        if (session.joinedCalls() != null && !session.isClosed()) {
            sessions.computeIfAbsent(session, _ -> new ConcurrentHashMap<>(1));
        }
    }

    void forget(ClientSession session) {
        sessions.remove(session);
    }

    /** Called about once a second while this node serves. */
    void tick() {
        Set<Jid> inDoubt = Set.copyOf(doubted);
        doubted.removeAll(inDoubt);
        if (!inDoubt.isEmpty()) {
            sessions.forEach((session, checks) -> checks.keySet().stream()
                    .filter(inDoubt::contains)
                    .forEach(call -> session.onLoop(() -> sendMessage(session, checks, call))));
        }
        reconcile();
    }

    /** Also called when a component has connected, so that it sends little to those who have left. */
    void reconcile() {
        Map<String, String> programs = new HashMap<>();
        int count = 0;
        for (ClientSession session : sessions.keySet()) {
            for (Join join : Objects.requireNonNull(session.joinedCalls()).all()) {
                String program = programs.computeIfAbsent(join.occupant().domain(), this::programOf);
                if (isDue(join, program) && count++ < MAX_CHECKS_PER_TICK) {
                    session.onLoop(() -> reconcile(session, join, program));
                }
            }
        }
    }

    private String programOf(String domain) {
        return ConnectorSessions.programOf(cluster.directory(), domain);
    }

    private static boolean isDue(Join join, String program) {
        return join.isRoom()
                && !program.isEmpty()
                && switch (join.state()) {
                    case REMOVED -> true;
                    case JOINED, REJOINING -> !join.program().equals(program);
                    case ASKED, OUTSIDE -> false;
                };
    }

    private void reconcile(ClientSession session, Join join, String program) {
        JoinedCalls calls = Objects.requireNonNull(session.joinedCalls());
        Map<Jid, Check> checks = sessions.get(session);
        if (checks == null || !isServed(session) || !join.equals(calls.inRoomOf(join.occupant()))) {
            return;
        }
        if (join.state() == JoinedCalls.State.REMOVED) {
            calls.sendDeparture(join);
            return;
        }
        calls.onAsked(join, program);
        checks.values().removeIf(each -> !isOpen(session, each));
        if (calls.isCurrent(join) && !isRebuilt(join.occupant())) {
            String id = newId();
            checks.put(
                    join.occupant().bare(),
                    new Check(Objects.requireNonNull(calls.inRoomOf(join.occupant())), id, false));
            router.route(Iq.of(Iq.Type.GET, session.address(), join.occupant(), id, PING), null);
        }
    }

    private static boolean isServed(ClientSession session) {
        return !session.isClosed() && !session.isSuperseded() && !session.isRestoring();
    }

    private boolean isRebuilt(Jid occupant) {
        return node.pools().isPool(occupant.domain())
                || BridgeInstances.isInstance(node.handover().instances().sender(occupant, ""));
    }

    /** The answer to a check of the session's previous node must not match. */
    private String newId() {
        return ID_PREFIX + cluster.self() + '-' + lastId.incrementAndGet();
    }

    /** Returns false if the user has left, has joined again or has another nickname. */
    private static boolean isOpen(ClientSession session, Check check) {
        JoinedCalls calls = Objects.requireNonNull(session.joinedCalls());
        return check.join.equals(calls.inRoomOf(check.join.occupant())) && calls.isCurrent(check.join);
    }

    private void sendMessage(ClientSession session, Map<Jid, Check> checks, Jid call) {
        Check check = checks.get(call);
        if (check != null && !check.isMessage && isServed(session) && isOpen(session, check)) {
            String id = newId();
            checks.put(call, new Check(check.join, id, true));
            router.route(new Message(Message.Type.GROUPCHAT, call, session.address(), id, null, Payload.of()), null);
        }
    }

    /** Returns whether a stanza belongs to a check, and must not reach the client. Runs on the session's event loop. */
    boolean consumes(Stanza stanza, Envelope envelope, ClientSession session) {
        JoinedCalls calls = session.joinedCalls();
        Jid from = stanza.from();
        if (calls == null || from == null || stanza instanceof Presence) {
            return false;
        }
        String id = stanza.id();
        boolean isOwn = id != null && id.startsWith(ID_PREFIX);
        if (!(isOwn || stanza.isError()) || !node.priorities().isComponent(from)) {
            return false;
        }
        Map<Jid, Check> checks = sessions.getOrDefault(session, Map.of());
        Check check = checks.get(from.bare());
        if (check != null && isOpen(session, check)) {
            // A room forwards other occupants' errors from their own addresses.
            if (check.id.equals(id) && (from.resource() == null || from.equals(check.join.occupant()))) {
                onAnswer(stanza, envelope.source() == null, session, check, checks);
            } else if (!check.isMessage && stanza instanceof Message && from.resource() == null && isDenial(stanza)) {
                doubt(from);
            }
        }
        if (isOwn && stanza instanceof Iq request && request.isRequest()) {
            router.route(request.result(), null); // The room has forwarded the ping to its occupant.
        }
        // A request of this kind is answered above. Another participant's message with content is not ours.
        return isOwn && (stanza instanceof Iq || stanza.isError() || stanza.child("body", "jabber:client") == null);
    }

    private void onAnswer(
            Stanza answer, boolean isFromCluster, ClientSession session, Check check, Map<Jid, Check> checks) {
        Jid occupant = check.join.occupant();
        if (answer.isError() && isFromCluster && isTemporary(answer)) {
            Objects.requireNonNull(session.joinedCalls()).onAsked(check.join, "");
        } else if (isDenial(answer)) {
            checks.remove(occupant.bare());
            remover.remove(session, occupant);
        } else if (check.isMessage || (answer instanceof Iq forwarded && forwarded.isRequest())) {
            checks.remove(occupant.bare());
        }
    }

    private void doubt(Jid call) {
        if (doubted.add(call)) {
            // If this fails, a participant on that node is checked when one of its own messages is refused.
            cluster.members()
                    .otherServersUp()
                    .forEach(other -> cluster.rpc()
                            .call(other, DOUBT_SUBJECT, call.toString().getBytes(UTF_8)));
        }
    }

    private static boolean isDenial(Stanza answer) {
        Element error = errorOf(answer);
        return error != null && error.children().stream().anyMatch(each -> DENIALS.contains(each.name()));
    }

    private static boolean isTemporary(Stanza answer) {
        Element error = errorOf(answer);
        return error != null && "wait".equals(error.attribute("type"));
    }

    private static @Nullable Element errorOf(Stanza answer) {
        return answer.isError()
                ? answer.children().stream()
                        .filter(each -> each.name().equals("error"))
                        .findFirst()
                        .orElse(null)
                : null;
    }
}
