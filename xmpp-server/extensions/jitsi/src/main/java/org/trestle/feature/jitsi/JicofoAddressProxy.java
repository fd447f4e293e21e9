package org.trestle.feature.jitsi;

import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/**
 * Proxies the alias {@code focus.<domain>}, at which clients reach Jicofo without knowing its full JID. A client's
 * stanza is forwarded to Jicofo with the sender {@code focus.<domain>/<client's full JID>}, and Jicofo replies to that
 * address. The reply is forwarded to the client with the sender {@code focus.<domain>}.
 */
final class JicofoAddressProxy implements ServiceDomainStanzaHandler {
    private static final String LABEL = "focus.";

    /**
     * The prefix added to the ID of a conference request while Jicofo handles it, so that the reply can be recognized.
     */
    private static final String REQUEST_ID_PREFIX = "conference:";

    private final JitsiInstallations installations;
    private final ClusterSessionDirectory directory;
    private final StanzaRouter router;
    private final FocusFailover failover;
    private final List<JitsiService> services;

    JicofoAddressProxy(
            JitsiInstallations installations,
            ClusterSessionDirectory directory,
            StanzaRouter router,
            FocusFailover failover,
            List<JitsiService> services) {
        this.installations = installations;
        this.directory = directory;
        this.router = router;
        this.failover = failover;
        this.services = services;
    }

    private @Nullable JitsiInstallation installation(String domain) {
        return domain.startsWith(LABEL) ? installations.at(domain.substring(LABEL.length())) : null;
    }

    @Override
    public boolean serves(String domain) {
        return installation(domain) != null;
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        JitsiInstallation installation = installation(to.domain());
        Jid from = stanza.from();
        if (installation == null || from == null || stanza instanceof Presence) {
            return;
        }
        if (installation.isFocus(from) && to.resource() != null) {
            forwardToClient(installation, stanza, to.resource(), source);
        } else if (to.resource() == null) {
            forwardToFocus(installation, stanza, from, source);
        } else {
            refuse(stanza, StanzaError.of(Condition.ITEM_NOT_FOUND, "only the focus may send to this address"));
        }
    }

    /** An answer that names an account may wait for a commit, and the focus's later stanzas for that client must not overtake it. */
    @Override
    public StanzaPath pathOf(Stanza stanza, Jid to) {
        return stanza instanceof Iq iq && iq.id().startsWith(REQUEST_ID_PREFIX) && authentication(iq) != null
                ? StanzaPath.BROADCAST
                : ServiceDomainStanzaHandler.super.pathOf(stanza, to);
    }

    @Override
    public List<Jid> realAddressesOf(Jid address) {
        return address.resource() != null && Jid.parse(address.resource()) instanceof FullJid client
                ? List.of(client)
                : List.of();
    }

    @Override
    public @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
        return to.resource() == null ? null : List.of();
    }

    /**
     * Builds the server's own conference request for a room. Its sender is the installation's domain, which Jicofo accepts
     * where only accounts may start a meeting. A request in a participant's name would fail if only guests are left.
     */
    static Iq serverRequest(JitsiInstallation installation, Jid focus, BareJid room) {
        // Jicofo reports a meeting to a statistics service unless the request opts out, as the original one may have.
        Element noStatistics = Element.of("property", JitsiProtocolConstants.FOCUS)
                .attribute("name", "rtcstatsEnabled")
                .attribute("value", "false")
                .build();
        Element conference = Element.of("conference", JitsiProtocolConstants.FOCUS)
                .attribute("room", room.toString())
                .attribute("machine-uid", UUID.randomUUID().toString())
                .child(noStatistics)
                .build();
        Jid sender = Jid.of(installation.alias() + "/" + installation.domain());
        return Iq.of(Iq.Type.SET, sender, focus, UUID.randomUUID().toString(), conference);
    }

    private static boolean isConference(Stanza stanza) {
        return stanza instanceof Iq iq
                && iq.isRequest()
                && "conference".equals(iq.content().firstName())
                && JitsiProtocolConstants.FOCUS.equals(iq.content().firstNamespace());
    }

    private void forwardToFocus(
            JitsiInstallation installation, Stanza stanza, Jid from, @Nullable StanzaSource source) {
        Binding focus = installation.focusSession(directory);
        boolean conference = isConference(stanza);
        if (focus == null || (conference && failover.isSuccessorStarting(installation))) {
            if (conference) {
                router.route(notReady(installation, (Iq) stanza), null);
            } else {
                refuse(stanza, StanzaError.of(Condition.SERVICE_UNAVAILABLE, "no focus is connected"));
            }
            return;
        }
        Jid alias = Jid.parse(installation.alias() + "/" + from);
        if (!(alias instanceof DomainJid)) {
            refuse(
                    stanza,
                    StanzaError.of(Condition.JID_MALFORMED, "your JID is too long to be forwarded to the focus"));
            return;
        }
        Stanza packed = stanza.withFrom(alias).withTo(installation.focus().withResource(focus.resource()));
        router.route(conference ? ((Iq) packed).withId(REQUEST_ID_PREFIX + ((Iq) packed).id()) : packed, source);
    }

    private void forwardToClient(
            JitsiInstallation installation, Stanza stanza, String clientJid, @Nullable StanzaSource source) {
        if (!(Jid.parse(clientJid) instanceof FullJid client)) {
            refuse(stanza, StanzaError.of(Condition.ITEM_NOT_FOUND, "the resource must be the full JID of a client"));
            return;
        }
        Stanza unpacked = stanza.withFrom(Jid.of(installation.alias())).withTo(client);
        if (unpacked instanceof Iq iq && !iq.isRequest() && iq.id().startsWith(REQUEST_ID_PREFIX)) {
            Iq known = iq.withId(iq.id().substring(REQUEST_ID_PREFIX.length()));
            answerConferenceRequest(installation, known, client, source);
        } else {
            router.route(unpacked, source);
        }
    }

    private void answerConferenceRequest(
            JitsiInstallation installation, Iq reply, FullJid client, @Nullable StanzaSource source) {
        Iq retry = notReady(installation, reply.withFrom(client));
        CompletionStage<Boolean> recorded = recordAuthentication(installation, reply, client);
        if (recorded == null) {
            router.route(isGone(reply) ? retry : reply, source);
            return;
        }
        CompletionStage<Iq> answer =
                recorded.handle((isStored, failure) -> failure == null && isStored ? reply : retry);
        if (source instanceof ConnectedPeer focus) {
            focus.deferAckUntil(answer.thenAcceptAsync(each -> router.route(each, null), focus.loop()));
        } else {
            answer.thenAccept(each -> router.route(each, null));
        }
    }

    /** Returns the element in which a result names an account. An error does not count, because it may quote the client's request. */
    private static @Nullable Element authentication(Iq reply) {
        Element conference =
                reply.type() == Iq.Type.RESULT ? reply.child("conference", JitsiProtocolConstants.FOCUS) : null;
        return conference != null && conference.attribute("identity") != null ? conference : null;
    }

    private @Nullable CompletionStage<Boolean> recordAuthentication(
            JitsiInstallation installation, Iq reply, FullJid client) {
        Element conference = authentication(reply);
        if (conference != null
                && Jid.parse(String.valueOf(conference.attribute("identity"))) instanceof BareJid account
                && Jid.parseWithEncodedTenant(String.valueOf(conference.attribute("room"))) instanceof BareJid room
                && installation.equals(installations.ofMeetings(room.domain()))
                && account.domain().equals(installation.domain())) {
            return services.stream()
                    .map(each -> each.onAuthenticated(room, client, account))
                    .filter(Objects::nonNull)
                    .reduce((one, other) -> one.thenCombine(other, Boolean::logicalAnd))
                    .orElse(null);
        }
        return null;
    }

    /** Returns whether the reply shows that Jicofo or its node failed while handling the request. */
    private static boolean isGone(Iq forwardToClient) {
        Element error = forwardToClient.child("error", Namespaces.CLIENT);
        return error != null
                && (error.child(Condition.RECIPIENT_UNAVAILABLE.elementName(), Namespaces.STANZA_ERRORS) != null
                        || error.child(Condition.SERVICE_UNAVAILABLE.elementName(), Namespaces.STANZA_ERRORS) != null);
    }

    /**
     * Returns a "not ready" result for the client's {@code request}. This makes the client retry after 1, 2 and 4
     * seconds, whereas an error would make it give up.
     */
    private static Iq notReady(JitsiInstallation installation, Iq request) {
        Element conference = Element.of("conference", JitsiProtocolConstants.FOCUS)
                .attribute("ready", "false")
                .attribute("focusjid", installation.focus().toString())
                .build();
        return Iq.of(Iq.Type.RESULT, Jid.of(installation.alias()), request.from(), request.id(), conference);
    }

    private void refuse(Stanza stanza, StanzaError reason) {
        Stanza error = stanza instanceof Message || stanza instanceof Iq ? reason.error(stanza) : null;
        if (error != null) {
            router.route(error, null);
        }
    }
}
