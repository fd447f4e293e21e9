package org.trestle.xmpp.session;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.ReturnCause;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.UserEventListener;

/** Describes the logins, lost connections, ends and returned stanzas of sessions for the {@link UserEventListener}. */
final class SessionEvents {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";
    private static final Map<String, StanzaError.Condition> CONDITIONS = Stream.of(StanzaError.Condition.values())
            .collect(Collectors.toUnmodifiableMap(StanzaError.Condition::elementName, each -> each));

    private SessionEvents() {}

    static void record(ClientSession session, UserEventListener.Kind kind, Supplier<String> text) {
        session.context()
                .logins()
                .userEvents()
                .record(session.address(), session.priority() == Priority.ANONYMOUS, kind, text);
    }

    /** @param address an address of a component, which belongs to a call if it has a local part */
    static void record(ClientSession session, Jid address, UserEventListener.Kind kind, Supplier<String> text) {
        if (address.local() == null) {
            record(session, kind, text);
        } else {
            session.context()
                    .logins()
                    .userEvents()
                    .recordInCall(session.address(), address, session.priority() == Priority.ANONYMOUS, kind, text);
        }
    }

    static void onLogin(ClientSession session) {
        record(session, UserEventListener.Kind.LOGIN, () -> "logged in from " + hostOf(session));
    }

    static void onResumed(ClientSession session) {
        record(session, UserEventListener.Kind.CONNECTION, () -> "resumed from " + hostOf(session));
    }

    private static String hostOf(ClientSession session) {
        return session.connectionPeer().client().getHostString();
    }

    static void onDetached(ClientSession session, Supplier<String> cause) {
        record(session, UserEventListener.Kind.CONNECTION, () -> "lost its connection, and can resume: " + cause.get());
    }

    /** @param cause null if only the stream knows it, which closes after its session */
    static void onEnded(ClientSession session, @Nullable String cause) {
        if (cause != null) {
            record(session, UserEventListener.Kind.END, () -> "ended: " + cause);
        } else {
            session.runLater(() -> onEnded(session, session.stream().endCause()));
        }
    }

    static String describe(StreamError error) {
        return error.condition().elementName() + (error.text() == null ? "" : " (" + error.text() + ")");
    }

    /** Records the loss of a session's node, which cannot do that itself. */
    static void onNodeLost(Binding session, boolean hasEnded, Cluster cluster, EndpointContext context) {
        record(
                session,
                hasEnded ? UserEventListener.Kind.END : UserEventListener.Kind.CONNECTION,
                context,
                () -> (hasEnded ? "ended" : "lost its connection") + ": its node " + nameOf(session.node(), cluster)
                        + " was lost or has restarted");
    }

    /** Records the end of a session that no node has continued. */
    static void onEndedWhileWaiting(Binding session, EndpointContext context) {
        record(
                session,
                UserEventListener.Kind.END,
                context,
                () -> "ended: it was not resumed after the loss of its node");
    }

    private static void record(
            Binding session, UserEventListener.Kind kind, EndpointContext context, Supplier<String> text) {
        FullJid jid = BareJid.of(session.account()).withResource(session.resource());
        boolean isAnonymous = context.priorities().of(jid) == Priority.ANONYMOUS;
        UserEventListener log = context.logins().userEvents();
        log.record(jid, isAnonymous, kind, text);
        for (Jid address : SessionAvailabilityCodec.components(session)) {
            if (kind == UserEventListener.Kind.END && address.local() != null) {
                log.recordInCall(
                        jid, address, isAnonymous, UserEventListener.Kind.CALL, () -> leftWithSession(address));
            }
        }
    }

    private static String nameOf(NodeId node, Cluster cluster) {
        return cluster.members().all().stream()
                .filter(member -> member.id().equals(node))
                .map(MemberView.Member::name)
                .findFirst()
                .orElse(node.value());
    }

    /** @param removal the unavailable presence that the cluster has sent in the name of the session's occupant */
    static void onRemovedByCluster(ClientSession session, Jid occupant, Presence removal) {
        String cause = reasonOf(removal)
                .map(reason -> reason.replaceFirst("^.*?, because ", ""))
                .orElse("the bridge had gone");
        record(
                session,
                occupant,
                UserEventListener.Kind.CALL,
                () -> "was removed from " + occupant + " by the cluster, because " + cause);
        session.context().logins().userEvents().onRemovedByCluster(occupant.bare(), cause);
    }

    /** A handover runs on the node of the bridge's new instance, so its removals arrive like the bridge's own stanzas. */
    static boolean isRemovalByHandover(ClientSession session, Presence removal) {
        return reasonOf(removal)
                .filter(session.sessionContext().recorder()::isReasonOfHandover)
                .isPresent();
    }

    private static Optional<String> reasonOf(Presence removal) {
        return Optional.ofNullable(removal.child("x", MUC_USER))
                .map(user -> user.child("item", MUC_USER))
                .map(item -> item.child("reason", MUC_USER))
                .map(Element::text);
    }

    static String leftWithSession(Jid occupant) {
        return "left " + occupant + ", because the session has ended";
    }

    static void onUnanswered(ClientSession session, Jid bridge) {
        record(session, bridge, UserEventListener.Kind.BRIDGE_ERROR, () -> "an iq to " + bridge + " got no answer");
    }

    /** Records an error for one of the session's stanzas. Its text is omitted, because the sender of an error can quote content. */
    static void onError(ClientSession session, Stanza stanza) {
        Jid from = Objects.requireNonNullElse(stanza.from(), session.address().bare());
        boolean isFromBridge = session.context().priorities().isComponent(from);
        Element error = stanza.child("error", Namespaces.CLIENT);
        StanzaError.Condition condition = Stream.ofNullable(error)
                .flatMap(each -> each.children().stream())
                .flatMap(each -> Stream.ofNullable(CONDITIONS.get(each.name())))
                .findFirst()
                .orElse(StanzaError.Condition.UNDEFINED_CONDITION);
        // After each login, a client asks for many profiles and features that do not exist.
        if (stanza instanceof Iq
                && !isFromBridge
                && (condition == StanzaError.Condition.ITEM_NOT_FOUND
                        || condition == StanzaError.Condition.FEATURE_NOT_IMPLEMENTED)) {
            return;
        }
        Supplier<String> description = () -> {
            Element element = error == null ? null : error.child("text", Namespaces.STANZA_ERRORS);
            String text = element == null ? null : element.text();
            return (stanza instanceof Iq ? "an iq" : stanza instanceof Message ? "a message" : "a presence") + " to "
                    + from
                    + " came back: " + ReturnCause.of(condition, text)
                    + (StanzaError.reportsUnknownOutcome(text) ? ", but may have been delivered" : "");
        };
        if (isFromBridge) {
            record(session, from, UserEventListener.Kind.BRIDGE_ERROR, description);
        } else {
            record(session, UserEventListener.Kind.OTHER_ERROR, description);
        }
    }
}
