package org.trestle.feature.jitsi;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;
import org.trestle.xmpp.session.UserSession;

/**
 * Dispatches stanzas to the Jitsi services (such as polls or the lobby) that they are addressed to, and determines
 * which meeting each request is about.
 *
 * <p>A small request can rewrite a large record, so it is charged by the size of that record. This node handles one
 * request per sender and per meeting at a time, because concurrent ones would conflict and be committed many times.
 */
public final class JitsiServiceDispatcher implements ServiceDomainStanzaHandler {
    public static final LimitedRate MEETING_DATA_BYTES = new LimitedRate(
            "meeting-data-bytes",
            new RateLimit(8L << 20, Duration.ofSeconds(16)),
            "Requests of a principal to Jitsi Meet's services, such as polls. Each counts as its size, 1 KiB and the record that it may rewrite. Each class of free identities may use four times as much.",
            "`resource-constraint`.");

    private static final Logger LOG = LoggerFactory.getLogger(JitsiServiceDispatcher.class);
    private static final StanzaError NOT_IN_MEETING =
            StanzaError.of(Condition.NOT_ACCEPTABLE, "you are not in a meeting");
    private static final String INFO = "http://jabber.org/protocol/disco#info";
    private static final String PING = "urn:xmpp:ping";

    private static final int REQUEST_OVERHEAD_BYTES = 1024;
    private static final int CLASS_TOTAL_FACTOR = 4;

    private final JitsiServiceContext meetings;
    private final KeyedRateLimiter rate;
    private final AccountTaskQueue requestsByMeeting = new AccountTaskQueue();
    private final JitsiInstallations installations;
    private final Rooms rooms;
    private final List<JitsiService> services;
    private final StanzaRouter router;

    JitsiServiceDispatcher(JitsiServiceContext meetings, List<JitsiService> services, StanzaRouter router) {
        this.meetings = meetings;
        this.rate = new KeyedRateLimiter(MEETING_DATA_BYTES, meetings.timers()::nanos)
                .withClassTotal(MEETING_DATA_BYTES.limit().times(CLASS_TOTAL_FACTOR));
        this.installations = meetings.installations();
        this.rooms = meetings.rooms();
        this.services = services;
        this.router = router;
    }

    private @Nullable JitsiInstallation installation(String domain) {
        return installations.at(domain.substring(domain.indexOf('.') + 1));
    }

    private @Nullable JitsiService service(String domain) {
        for (JitsiService each : services) {
            if (domain.startsWith(each.label() + ".")) {
                return each;
            }
        }
        return null;
    }

    /** Whether a room is a meeting or a breakout room of this installation. */
    private boolean isMeeting(JitsiInstallation installation, BareJid room) {
        JitsiService service = service(room.domain());
        return installation.equals(installations.ofMeetings(room.domain()))
                || (service != null && service.hasMeetings() && installation.equals(installation(room.domain())));
    }

    @Override
    public boolean serves(String domain) {
        return installation(domain) != null && service(domain) != null;
    }

    @Override
    public StanzaPath pathOf(Stanza stanza, Jid to) {
        return stanza instanceof Message ? StanzaPath.ROOM_CHANGE : ServiceDomainStanzaHandler.super.pathOf(stanza, to);
    }

    @Override
    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        JitsiInstallation installation = installation(to.domain());
        JitsiService service = service(to.domain());
        if (!(source instanceof ConnectedPeer sender) || installation == null || service == null) {
            return;
        }
        if (stanza instanceof Iq iq && iq.isRequest()) {
            answer(iq, service, sender);
        } else if (stanza instanceof Message message && !message.isError()) {
            message(message, installation, service, sender);
        }
    }

    private void answer(Iq iq, JitsiService service, ConnectedPeer sender) {
        if (iq.child("query", INFO) != null) {
            Element.Builder query = Element.of("query", INFO)
                    .child(Element.of("identity", INFO)
                            .attribute("category", "component")
                            .attribute("type", service.type() == null ? service.label() : service.type())
                            .build());
            for (String each : List.of(INFO, PING)) {
                query.child(Element.of("feature", INFO).attribute("var", each).build());
            }
            reply(sender, iq.result(query.build()));
        } else if (iq.child("ping", PING) != null) {
            reply(sender, iq.result());
        } else {
            refuse(sender, iq, StanzaError.of(Condition.SERVICE_UNAVAILABLE));
        }
    }

    private void message(Message message, JitsiInstallation installation, JitsiService service, ConnectedPeer sender) {
        List<Element> content = message.content().elements();
        if (content.isEmpty()) {
            refuse(sender, message, StanzaError.of(Condition.BAD_REQUEST, "the message is empty"));
            return;
        }
        Element element = content.get(0);
        if (service.ignores(element)) {
            return;
        }
        BareJid room = room(element.attribute("room"), installation, message, sender);
        Occupant participant = room == null ? null : rooms.senderOf(room, message, sender);
        if (room == null || participant == null) {
            refuse(sender, message, NOT_IN_MEETING);
            return;
        }
        long bytes = (long) REQUEST_OVERHEAD_BYTES
                + message.footprint()
                + service.rewrittenBytes(room, participant, element).orElseGet(() -> meetings.largestRecordBytes(room));
        if (sender.principal().type() != PrincipalClass.COMPONENT && !rate.tryAcquire(sender.principal(), bytes)) {
            refuse(sender, message, StanzaError.of(Condition.RESOURCE_CONSTRAINT, RequestCostLimiter.REFUSAL));
            return;
        }
        CompletionStage<Void> handled = requestsByMeeting.submit(room, sender.loop(), () -> {
            List<CompletableFuture<?>> changes = new ArrayList<>();
            Occupant occupant = sender.isClosed() ? null : rooms.senderOf(room, message, sender);
            if (occupant == null) {
                refuse(sender, message, NOT_IN_MEETING);
            } else {
                service.handle(new ParticipantServiceRequest(
                        message,
                        element,
                        installation,
                        room,
                        occupant,
                        reply -> reply(sender, reply),
                        change -> changes.add(change.toCompletableFuture())));
            }
            // The sender has already been told of a change that failed.
            return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new))
                    .exceptionally(reported -> null);
        });
        sender.deferAckUntil(handled.exceptionally(failure -> {
            if (!(FailureCauses.cause(failure) instanceof RejectedExecutionException)) {
                LOG.error("a request to the Jitsi service {} failed: internal error", service.label(), failure);
            }
            refuse(sender, message, StanzaError.of(Condition.INTERNAL_SERVER_ERROR));
            return null;
        }));
    }

    /**
     * Returns the meeting that a request concerns, or null. Only meetings in which the sender is an occupant qualify.
     * The candidates are, in this order: the room named in the request, the room named in the URL of the sender's
     * connection, and any other meeting of the sender. The last case finds breakout rooms, which the URL does not name.
     */
    private @Nullable BareJid room(
            @Nullable String named, JitsiInstallation installation, Message message, ConnectedPeer sender) {
        if (named != null
                && Jid.parseWithEncodedTenant(named) instanceof BareJid room
                && isMeeting(installation, room)
                && rooms.senderOf(room, message, sender) != null) {
            return room;
        }
        if (sender instanceof UserSession session && !session.query().room().isEmpty()) {
            BareJid room =
                    installation.meeting(session.query().room(), session.query().prefix());
            if (room != null && isMeeting(installation, room) && rooms.senderOf(room, message, sender) != null) {
                return room;
            }
        }
        return rooms.roomsOf(sender.sessionId()).stream()
                .filter(each -> isMeeting(installation, each) && rooms.senderOf(each, message, sender) != null)
                .findFirst()
                .orElse(null);
    }

    private void refuse(ConnectedPeer sender, Stanza stanza, StanzaError reason) {
        Stanza error = reason.error(stanza);
        if (error != null) {
            reply(sender, error);
        }
    }

    private void reply(ConnectedPeer sender, Stanza reply) {
        sender.onLoop(() -> {
            if (!sender.deliver(reply, null)) {
                router.route(reply, null);
            }
        });
    }
}
