package org.trestle.xmpp.stream.c2s;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.fast.FastToken;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.StreamManagementCallbacks;

/**
 * Finishes a SASL2 login after the client has authenticated. It resumes a session (XEP-0198 9.2) or binds a resource
 * (XEP-0386), if the client has asked for that, and then sends {@code <success/>} with all results. The stream's input
 * stays suspended meanwhile. Confined to the stream's event loop, which a resumption may change.
 */
final class InlineNegotiation {
    private final StreamLifecycleHandler stream;
    private final ClientStreamBackend host;
    private final InlineBindOperations sessions;
    private final ClientNegotiation negotiation;
    private final Sasl2Request request;
    private final BareJid account;
    private final byte[] additionalData;
    private final List<Element> results = new ArrayList<>();

    InlineNegotiation(
            StreamLifecycleHandler stream,
            ClientStreamBackend host,
            InlineBindOperations sessions,
            ClientNegotiation negotiation,
            Sasl2Request request,
            byte[] additionalData) {
        this.stream = stream;
        this.host = host;
        this.sessions = sessions;
        this.negotiation = negotiation;
        this.request = request;
        this.account = Objects.requireNonNull(negotiation.account());
        this.additionalData = additionalData;
    }

    /**
     * Resumes a session or binds a resource, as the client has requested, and then finishes the login.
     *
     * @param token the FAST token (XEP-0484) that was issued for this login, or null
     */
    void run(@Nullable FastToken token) {
        if (token != null) {
            results.add(Element.of("token", Sasl2Request.FAST)
                    .attribute("expiry", token.expiry().toString())
                    .attribute("token", token.secret())
                    .build());
        }
        if (negotiation.closeIfRevoked()) {
            return;
        }
        Element resume = request.resume();
        if (resume == null) {
            bind();
            return;
        }
        String id = resume.attribute("previd");
        Integer handled = StreamManagementFeature.parseCount(resume.attribute("h"));
        if (id == null || id.length() > StreamManagementFeature.MAX_ID_CHARS || handled == null) {
            resumeDone("", new ResumeResult.Failed(StanzaError.Condition.BAD_REQUEST, null));
            return;
        }
        // Start the resumption in a later task. It can move the stream to another event loop, and the current task
        // still uses the stream after this method has returned.
        negotiation.resumptionStarted();
        CompletableFuture<Void> start = new CompletableFuture<>();
        stream.await(
                start.thenCompose(started -> stream.hasEnded()
                        ? CompletableFuture.<ResumeResult>completedFuture(new ResumeResult.NotNow())
                        : host.resume(stream, account, id, handled)),
                (result, failure) -> resumeDone(id, result));
        stream.later(() -> start.complete(null));
    }

    private void resumeDone(String id, @Nullable ResumeResult result) {
        if (result instanceof ResumeResult.Resumed resumed) {
            results.add(StreamManagementFeature.resumed(id, resumed.handled()));
            negotiation.bound();
            host.logins().admitted(stream.peer(), account.toString(), stream.secured());
            // No stream features follow the success element, because the resumed stream continues (XEP-0198 9.2).
            stream.open(resumed.listener(), () -> sendSuccess(sessions.addressOf(resumed.listener())));
            negotiation.closeIfRevoked();
        } else if (result instanceof ResumeResult.Failed failed) {
            negotiation.resumptionFailed();
            results.add(StreamManagementFeature.failed(failed.condition(), failed.handled()));
            bind();
        } else {
            StreamManagementFeature.endAfterFailedResumption(stream, result);
        }
    }

    private void bind() {
        Element bind = request.bind();
        if (bind == null || stream.hasEnded()) {
            finishUnbound();
            return;
        }
        stream.await(
                sessions.bind(stream, account, Sasl2Request.text(bind, "tag"), request.userAgentId()),
                (result, failure) -> {
                    if (result instanceof BindResult.Bound bound) {
                        stream.await(
                                sessions.enableFeatures(bound.listener(), bind),
                                (answers, failed) -> open(bound, bind, answers));
                    } else {
                        // Bind 2 has no way to report a failed binding, so finish the login without a resource. The
                        // client then falls back to the binding of RFC 6120, which reports the reason.
                        finishUnbound();
                    }
                });
    }

    private void finishUnbound() {
        sendSuccess(account);
        negotiation.sendFeatures();
    }

    /**
     * Opens the stream for the new session, and sends {@code <success/>} followed by the queued stanzas.
     *
     * @param answers the responses of the inline features, or null if one of them could not be enabled; the stream is
     *     then closed instead
     */
    private void open(BindResult.Bound bound, Element bind, @Nullable List<Element> answers) {
        StreamListener session = bound.listener();
        negotiation.bound();
        stream.open(session, () -> {
            List<Stanza> queued = new ArrayList<>(host.welcome(bound.jid()));
            queued.addAll(stream.takeQueuedStanzas());
            if (answers == null) {
                stream.close(StreamError.of(
                        StreamError.Condition.RESOURCE_CONSTRAINT, "the cluster did not answer; connect again"));
                return;
            }
            host.logins().admitted(stream.peer(), bound.jid().toString(), stream.secured());
            Element.Builder result =
                    Element.of("bound", Sasl2Request.BIND).child(enableStreamManagement(session, bind));
            answers.forEach(result::child);
            results.add(result.build());
            sendSuccess(bound.jid());
            negotiation.sendFeatures();
            sessions.sendCounted(session, queued);
        });
        negotiation.closeIfRevoked();
    }

    private static @Nullable Element enableStreamManagement(StreamListener session, Element bind) {
        Element enable = bind.child("enable", Namespaces.STREAM_MANAGEMENT);
        if (enable == null) {
            return null;
        }
        StreamManagementCallbacks management = session.management();
        Element enabled = management == null
                ? null
                : StreamManagementFeature.enable(management, enable.attribute("resume"), enable.attribute("max"));
        return enabled != null
                ? enabled
                : StreamManagementFeature.failed(StanzaError.Condition.UNEXPECTED_REQUEST, null);
    }

    private void sendSuccess(Jid identity) {
        Element.Builder success = Element.of("success", Sasl2Request.NAMESPACE);
        if (additionalData.length > 0) {
            success.child("additional-data", Base64.getEncoder().encodeToString(additionalData));
        }
        success.child("authorization-identifier", identity.toString());
        results.forEach(success::child);
        stream.sendXml(success.build().toString());
    }
}
