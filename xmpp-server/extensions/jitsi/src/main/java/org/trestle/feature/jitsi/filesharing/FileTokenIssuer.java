package org.trestle.feature.jitsi.filesharing;

import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.session.UserSession;

/**
 * Issues the token (JWT) that a client presents to the file server for each upload, download and deletion. The token
 * names the participant, the meeting and whether the participant may upload.
 */
public final class FileTokenIssuer implements IqHandler {
    public static final LimitedRate MEETING_FILE_TOKENS = new LimitedRate(
            "meeting-file-tokens",
            RateLimit.oneEvery(Duration.ofMillis(20), 1000),
            "Tokens of a principal for Jitsi Meet's file server. Each class of free identities may get twice as many.",
            "`resource-constraint`.");

    static final String SERVICE_TYPE = "short-lived-token";

    private static final Logger LOG = LoggerFactory.getLogger(FileTokenIssuer.class);

    /** An RSA signature takes milliseconds, which is too long for an event loop. */
    private static final Executor SIGNER = BoundedExecutors.create("file-tokens", 1, 2048);

    private static final String AUDIENCE = "file-sharing";
    private static final String EXTDISCO = "urn:xmpp:extdisco:2";
    /** Clients reuse a token until 10 seconds before it expires. */
    private static final Duration LIFETIME = Duration.ofSeconds(60);
    /** The tolerated time by which the file server's clock may be behind. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(10);

    private final JitsiServiceContext meetings;
    private final PermissionsService permissions;
    private final KeyedRateLimiter rate;

    FileTokenIssuer(JitsiServiceContext meetings, PermissionsService permissions) {
        this.permissions = permissions;
        this.meetings = meetings;
        this.rate = new KeyedRateLimiter(MEETING_FILE_TOKENS, meetings.timers()::nanos)
                .withClassTotal(MEETING_FILE_TOKENS.limit().times(2));
    }

    @Override
    public void handle(IqRequest request) {
        Jid to = request.iq().to();
        Jid from = request.iq().from();
        JitsiInstallation installation =
                to == null ? null : meetings.installations().at(to.domain());
        FileTokenKey key = installation == null ? null : FileTokenKey.of(meetings.tables(), installation.domain());
        Element wanted = Objects.requireNonNull(request.element().child("service", EXTDISCO));
        if (installation == null || key == null || !AUDIENCE.equals(wanted.attribute("host"))) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "this service is not set up"));
            return;
        }
        UserSession session = from == null ? null : meetings.session(from);
        BareJid room = session == null ? null : meetingOf(session, installation);
        Occupant participant =
                session == null || room == null ? null : meetings.rooms().occupant(room, session.id());
        if (session == null || room == null || participant == null) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "you are not in a meeting"));
        } else if (!rate.tryAcquire(session.principal(), 1)) {
            request.refuse(StanzaError.of(Condition.RESOURCE_CONSTRAINT, RequestCostLimiter.REFUSAL));
        } else {
            credentials(key, installation, room, participant)
                    .whenComplete(
                            (credentials, failure) -> session.runLater(() -> reply(request, credentials, failure)));
        }
    }

    private static void reply(IqRequest request, Element credentials, @Nullable Throwable failure) {
        if (failure == null) {
            request.answer(credentials);
        } else if (failure instanceof RejectedExecutionException) {
            request.refuse(StanzaError.of(Condition.RESOURCE_CONSTRAINT, RequestCostLimiter.REFUSAL));
        } else {
            LOG.error("a token for file sharing could not be signed: internal error", failure);
            request.refuse(StanzaError.of(Condition.INTERNAL_SERVER_ERROR, "the token could not be signed"));
        }
    }

    /** Returns the main room of the meeting that the connection's URL names, or else any meeting of the session. */
    private @Nullable BareJid meetingOf(UserSession session, JitsiInstallation installation) {
        BareJid named =
                installation.meeting(session.query().room(), session.query().prefix());
        BareJid found = null;
        for (BareJid each : meetings.rooms().roomsOf(session.id())) {
            boolean isMeeting = installation.equals(meetings.installations().ofMeetings(each.domain()))
                    || each.domain().equals(installation.service("breakout"));
            if (isMeeting && (found == null || each.equals(named))) {
                found = each;
            }
        }
        return found;
    }

    private CompletionStage<Element> credentials(
            FileTokenKey key, JitsiInstallation installation, BareJid room, Occupant participant) {
        Instant now = meetings.timers().now().truncatedTo(ChronoUnit.SECONDS);
        Instant expiry = now.plus(LIFETIME);
        String tenant = installation.equals(meetings.installations().ofMeetings(room.domain()))
                ? installation.tenant(room.domain())
                : "";
        Map<String, @Nullable Object> context = context(installation, room, participant);
        Map<String, @Nullable Object> claims = Json.of(
                "iss", key.issuer(),
                "aud", AUDIENCE,
                "nbf", now.minus(CLOCK_SKEW).getEpochSecond(),
                "exp", expiry.getEpochSecond(),
                "sub", tenant.isEmpty() ? installation.domain() : tenant,
                "room", room.local(),
                "meeting_id", String.valueOf(meetings.rooms().identity(room)),
                "context", context);
        if (context.get("group") instanceof String group) {
            claims.put("customer_id", group);
        }
        return BoundedExecutors.supply(SIGNER, () -> toElement(sign(key, claims), expiry));
    }

    private static Element toElement(String token, Instant expiry) {
        return Element.of("credentials", EXTDISCO)
                .child(Element.of("service", EXTDISCO)
                        .attribute("type", SERVICE_TYPE)
                        .attribute("host", AUDIENCE)
                        .attribute("transport", "https")
                        .attribute("port", "443")
                        .attribute("restricted", "1")
                        .attribute("username", "token")
                        .attribute("password", token)
                        .attribute("expires", expiry.toString())
                        .build())
                .build();
    }

    private Map<String, @Nullable Object> context(JitsiInstallation installation, BareJid room, Occupant participant) {
        Map<?, ?> login = meetings.access().tokenContext(installation.domain(), participant.jid());
        Object user = login.get("user") instanceof Map<?, ?> named
                ? named
                : Json.of(
                        "id",
                        participant.jid().toString(),
                        "name",
                        JitsiProtocolConstants.displayName(participant),
                        "nick",
                        participant.nick());
        boolean mayUpload = permissions.check(room, participant, PermissionsService.FILES) == null;
        Map<String, @Nullable Object> context =
                Json.of("user", user, "features", Json.of(PermissionsService.FILES, mayUpload));
        if (login.get("group") instanceof String group) {
            context.put("group", group);
        }
        return context;
    }

    private static String sign(FileTokenKey key, Map<String, @Nullable Object> claims) {
        try {
            JsonWebSignature signature = new JsonWebSignature();
            signature.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
            signature.setHeader("typ", "JWT");
            signature.setKeyIdHeaderValue(key.keyId());
            signature.setKey(key.privateKey());
            signature.setPayload(Json.text(claims));
            return signature.getCompactSerialization();
        } catch (GeneralSecurityException | JoseException unusable) {
            throw new IllegalStateException("the stored " + key + " cannot sign", unusable);
        }
    }
}
