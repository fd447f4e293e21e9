package org.trestle.xmpp.stream.c2s;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.sasl.FastLogin;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.auth.scram.ScramUpgrade;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.c2s.ClientNegotiation.Phase;

/**
 * Runs the SASL exchanges of one stream, both in the classic profile (RFC 6120 6) and in SASL2 (XEP-0388). Failed
 * attempts in either profile count against the same limit.
 */
final class SaslFeature implements StreamFeature {
    /**
     * The maximum number of attempts that end before any credentials are checked. It is higher than the number of
     * mechanisms, so that a client can try each of them.
     */
    static final int MAX_DECLINED_ATTEMPTS = 10;

    private static final byte[] NONE = new byte[0];

    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final ClientNegotiation negotiation;
    private final int maxAttempts;

    /** The mechanisms offered on this stream, or null if none are on offer. */
    private @Nullable SaslOffer offer;

    /** The server's operations for SASL2 and Bind 2, or null if SASL2 is not offered on this stream. */
    private @Nullable InlineBindOperations inline;

    /** The namespace of the latest authentication attempt, which shows whether it used classic SASL or SASL2. */
    private String profile = Namespaces.SASL;

    /** The client's request for the current SASL2 attempt, or null. {@link #fast} handles its FAST (XEP-0484) part. */
    private @Nullable Sasl2Request request;

    private @Nullable FastLogin fast;
    private @Nullable SaslUpgradeTaskRunner upgrades;
    private @Nullable SaslExchange exchange;
    private int failures;
    private int declined;
    private String mechanism = "";
    /**
     * The failure of the latest authentication attempt, if that attempt ended before any credentials were checked, or
     * its abandonment while a challenge is unanswered. It
     * is not reported as a failed login yet, because the client may still succeed with another mechanism.
     */
    private SaslStep.@Nullable Failure open;

    SaslFeature(
            StreamLifecycleHandler stream, ClientStreamBackend host, ClientNegotiation negotiation, int maxAttempts) {
        this.stream = stream;
        this.host = host;
        this.negotiation = negotiation;
        this.maxAttempts = maxAttempts;
    }

    @Override
    public boolean isAvailable() {
        return negotiation.mayAuthenticate();
    }

    /** Advertises the mechanisms, and the channel binding types (XEP-0440) if there are any. */
    @Override
    public List<Element> advertise() {
        offer = host.mechanisms()
                .offer(
                        negotiation.domain(),
                        stream.security().sasl(!negotiation.tlsRequired()),
                        negotiation.announcedAccount());
        Element.Builder mechanisms = Element.of("mechanisms", Namespaces.SASL);
        offer.mechanisms().forEach(name -> mechanisms.child("mechanism", name));
        List<Element> features = new ArrayList<>(List.of(mechanisms.build()));
        inline = offer.mechanisms().isEmpty() ? null : host.inlineSessions();
        if (inline != null) {
            features.add(Sasl2Request.advertisement(
                    offer.mechanisms(),
                    host.mechanisms().fastMechanisms(offer),
                    inline.bindFeatures(),
                    host.mechanisms().upgradeTasks(offer)));
        }
        if (offer.bindingTypes().isEmpty()) {
            return features;
        }
        Element.Builder bindings = Element.of("sasl-channel-binding", Namespaces.CHANNEL_BINDING);
        for (String type : offer.bindingTypes()) {
            bindings.child(Element.of("channel-binding", Namespaces.CHANNEL_BINDING)
                    .attribute("type", type)
                    .build());
        }
        features.add(bindings.build());
        return features;
    }

    @Override
    public boolean negotiate(Token.Child child) {
        if (negotiation.phase() != Phase.UNAUTHENTICATED) {
            return false;
        }
        String namespace = child.tag().namespace();
        boolean sasl2 = namespace.equals(Sasl2Request.NAMESPACE);
        if ((exchange != null || upgrades != null) && sasl2 != isSasl2()) {
            // XEP-0388 2.4 allows no other traffic during an exchange.
            stream.close(StreamError.of(Condition.POLICY_VIOLATION, "an authentication exchange is in progress"));
            return true;
        }
        if (sasl2 ? inline == null : !namespace.equals(Namespaces.SASL)) {
            return false;
        }
        profile = namespace;
        if (offer == null) {
            refuseWithoutTls();
        } else {
            handle(child.element(), offer);
        }
        return true;
    }

    @Override
    public boolean restartsStream() {
        return true;
    }

    private boolean isSasl2() {
        return profile.equals(Sasl2Request.NAMESPACE);
    }

    private void handle(Element element, SaslOffer offer) {
        if (upgrades != null && !element.name().equals("abort")) {
            if (!upgrades.handle(element)) {
                refuse(LoginRefusal.MALFORMED, "expected the next step of the upgrade task");
            }
            return;
        }
        String first = isSasl2() ? "authenticate" : "auth";
        if (element.name().equals(first)) {
            auth(element, offer);
            return;
        }
        switch (element.name()) {
            case "response" -> respond(element, exchange);
            case "abort" -> refuse(LoginRefusal.ABORTED, "the client aborted the authentication");
            default -> refuse(LoginRefusal.MALFORMED, "expected " + first + ", response or abort");
        }
    }

    private void auth(Element element, SaslOffer offer) {

        String mechanism = element.attribute("mechanism");
        this.mechanism = mechanism == null ? "" : mechanism;
        if (exchange != null) {
            refuse(LoginRefusal.MALFORMED, "an exchange is already in progress");
            return;
        }
        if (mechanism == null) {
            refuse(LoginRefusal.MECHANISM, "the attribute 'mechanism' is missing");
            return;
        }
        request = isSasl2() ? new Sasl2Request(element) : null;
        FastLogin.Parameters parameters = request == null ? null : request.fast();
        fast = parameters == null ? null : host.mechanisms().fast(offer, parameters);
        SaslExchange withToken = fast == null ? null : fast.start(mechanism);
        SaslExchange started = withToken != null ? withToken : host.mechanisms().start(mechanism, offer);
        if (started == null) {
            boolean lacksId =
                    request != null && host.mechanisms().fastMechanisms(offer).contains(mechanism);
            refuse(
                    LoginRefusal.MECHANISM,
                    lacksId ? "a token needs a user-agent element with an id" : "this mechanism is not offered here");
            return;
        }
        exchange = started;
        // A missing initial response differs from an empty one (RFC 6120 6.4.2, XEP-0388 2.2).
        Element initial = request != null
                ? request.initialResponse()
                : element.text().isEmpty() && element.firstChild() == null ? null : element;
        if (initial == null) {
            stream.await(started.begin(), (step, failure) -> step(step));
        } else {
            respond(initial, started);
        }
    }

    private void respond(Element element, @Nullable SaslExchange exchange) {
        if (exchange == null) {
            refuse(LoginRefusal.MALFORMED, "no exchange is in progress");
        } else if (element.firstChild() != null) {
            refuse(LoginRefusal.MALFORMED, "expected base64 text, found an element");
        } else {
            byte[] response = decode(isSasl2() ? element.text().strip() : element.text());
            if (response == null) {
                refuse(LoginRefusal.ENCODING, "this is not base64");
            } else {
                open = isAwaitingAnswer() ? null : open;
                stream.await(exchange.respond(response), (step, failure) -> step(step));
            }
        }
    }

    private boolean isAwaitingAnswer() {
        return open != null && open.cause() == LoginRefusal.ABANDONED;
    }

    /** Decodes strictly (RFC 6120 6.4.2): whitespace is invalid, and a single {@code =} means empty data. */
    static byte @Nullable [] decode(String text) {
        if (text.isEmpty() || text.equals("=")) {
            return NONE;
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }

    private void step(@Nullable SaslStep step) {
        if (stream.hasEnded()) {
            return;
        }
        switch (step) {
            case SaslStep.Challenge challenge -> {
                String data = challenge.data().length == 0 && !isSasl2()
                        ? "="
                        : Base64.getEncoder().encodeToString(challenge.data());
                open = exchange == null ? open : exchange.abandoned();
                stream.sendXml("<challenge xmlns='" + profile + "'>" + data + "</challenge>");
            }
            case SaslStep.Success success -> {
                if (!negotiation.issueCredential(mechanism, success, fast)) {
                    refuse(LoginRefusal.UNAVAILABLE, "the password or token was changed during the login; try again");
                    return;
                }
                exchange = null;
                open = null;
                if (request != null && inline != null && offer != null) {
                    upgradeKeys(success, offer, request, inline);
                    return;
                }
                String data = Base64.getEncoder().encodeToString(success.data());
                String start = "<success xmlns='" + Namespaces.SASL + "'";
                stream.sendXml(data.isEmpty() ? start + "/>" : start + ">" + data + "</success>");
                offer = null;
                negotiation.authenticated(success);
                negotiation.completed(this);
            }
            case SaslStep.Failure failure -> {
                refuse(failure, null);
                if (failure.last()) {
                    stream.close(StreamError.of(Condition.POLICY_VIOLATION, failure.text()));
                }
            }
            case null -> {
                refuse(LoginRefusal.UNAVAILABLE, "the server could not check this now; try again later");
            }
        }
    }

    /**
     * Runs the SCRAM key upgrade tasks (XEP-0480) that the client has requested, and then finishes the login. Upgrades
     * are run only after a SCRAM login. A token login must not set keys, and a PLAIN login adds the missing keys by
     * itself.
     */
    private void upgradeKeys(
            SaslStep.Success success, SaslOffer offer, Sasl2Request inlineRequests, InlineBindOperations sessions) {
        List<ScramUpgrade> tasks = mechanism.startsWith("SCRAM-")
                ? host.mechanisms().upgrades(offer, success, inlineRequests.upgradeTasks())
                : List.of();
        if (tasks.isEmpty()) {
            finishSasl2(success, inlineRequests, sessions);
            return;
        }
        SaslStep.Success withoutData = SaslStep.Success.byPassword(NONE, success.username(), success.passwordVersion());
        upgrades = new SaslUpgradeTaskRunner(stream, tasks, () -> finishSasl2(withoutData, inlineRequests, sessions));
        upgrades.proposeNext(success.data());
    }

    /** Commits the client's FAST tokens, and then processes its inline requests. */
    private void finishSasl2(SaslStep.Success success, Sasl2Request inlineRequests, InlineBindOperations sessions) {
        CompletionStage<Optional<FastToken>> issued =
                fast == null ? CompletableFuture.completedFuture(Optional.empty()) : fast.finish(success);
        request = null;
        fast = null;
        upgrades = null;
        stream.await(issued, (token, failure) -> {
            if (stream.hasEnded()) {
                return;
            }
            if (token == null) {
                refuse(LoginRefusal.UNAVAILABLE, "the token could not be invalidated; try again");
                return;
            }
            offer = null;
            negotiation.authenticated(success);
            new InlineNegotiation(stream, host, sessions, negotiation, inlineRequests, success.data())
                    .run(token.orElse(null));
        });
    }

    /**
     * Refuses SASL when only STARTTLS was offered (RFC 6120 6.5.4). A client that keeps trying does not support TLS, so
     * its stream is eventually closed with {@code unsupported-feature} (4.9.3.23).
     */
    private void refuseWithoutTls() {
        refuse(
                SaslStep.Failure.of(LoginRefusal.TLS_REQUIRED, null),
                StreamError.of(Condition.UNSUPPORTED_FEATURE, "this stream requires STARTTLS"));
    }

    private void refuse(LoginRefusal cause, String text) {
        refuse(new SaslStep.Failure(cause, text), null);
    }

    /**
     * Reports a failed authentication attempt to the login listener. If the attempt ended before any credentials were
     * checked, the report is postponed, and is made only if no later attempt succeeds.
     */
    private void reportFailure(SaslStep.Failure failed) {
        if (failed.cause().isFailedLogin()) {
            open = null;
            logRefusal(
                    failed,
                    failed.cause() == LoginRefusal.TOKEN
                            ? failed.text()
                            : failed.cause().description());
        } else {
            open = failed;
        }
    }

    private void logRefusal(SaslStep.Failure failure, String description) {
        host.logins().refused(stream.peer(), failure.account(), failure.cause().label(), description);
    }

    /**
     * Reports a failed login if the stream ends during an attempt, or after one that was declined before any credentials were checked.
     */
    @Override
    public void streamEnded() {
        SaslStep.Failure last = open;
        open = null;
        if (last != null) {
            logRefusal(last, last.text() + (mechanism.isEmpty() ? "" : " (mechanism " + mechanism + ")"));
        }
    }

    /**
     * Fails the current attempt, and closes the stream after too many failures (RFC 6120 6.4.5). Attempts that end
     * before any credentials are checked have a separate limit, because a client may try several mechanisms before it
     * presents a password.
     *
     * @param last the error with which to close the stream at the limit, or null for the default
     */
    private void refuse(SaslStep.Failure failed, @Nullable StreamError last) {
        exchange = null;
        upgrades = null;
        if (failed.cause().isFailedLogin()) {
            failures++;
        } else {
            declined++;
        }
        stream.count(Event.AUTHENTICATION_FAILED);
        Element.Builder text = Element.of("text", profile).text(failed.text());
        // Clients that log in with a token recognize the text element only if it has no attributes, so xml:lang is
        // omitted for them.
        if (failed.cause() != LoginRefusal.TOKEN) {
            text.attribute(new Attribute(Namespaces.XML, "lang", "en"));
        }
        Element failure = Element.of("failure", profile)
                .child(Element.of(failed.condition(), Namespaces.SASL).build())
                .child(text.build())
                .build();
        stream.sendXml(failure.toString());
        reportFailure(failed);
        if (failures >= maxAttempts || declined >= MAX_DECLINED_ATTEMPTS) {
            stream.close(
                    last != null
                            ? last
                            : StreamError.of(
                                    Condition.POLICY_VIOLATION,
                                    (failures + declined) + " attempts to authenticate have failed; connect again"));
        }
    }
}
