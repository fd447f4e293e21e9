package org.trestle.feature.push;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/** Handles a client's requests to enable and disable notifications (XEP-0357 5 and 6), on its event loop. */
final class PushEnableDisableHandler {
    /**
     * The maximum size of one push registration in bytes, counting the service JID, the node name and the options form.
     */
    static final int MAX_REGISTRATION_BYTES = 4096;

    private final FeatureContext context;
    private final FeatureServices services;
    private final PushRegistrationStore store;

    PushEnableDisableHandler(FeatureContext context, PushRegistrationStore store) {
        this.context = context;
        this.services = context.services();
        this.store = store;
    }

    void enable(IqRequest request) {
        UserSession session = sender(request);
        Jid service = session == null ? null : service(request);
        if (session == null || service == null) {
            return;
        }
        Element form = request.element().child("x", DataForm.NAMESPACE);
        PushRegistration registration = new PushRegistration(
                service,
                Objects.requireNonNullElse(request.element().attribute("node"), ""),
                form == null ? "" : XmlWriter.text(form, ""),
                session.address().resource(),
                session.credential());
        StanzaError refusal = refusal(registration);
        if (refusal != null) {
            request.refuse(refusal);
        } else {
            answerWhenStored(request, session, store.put(session.address().bareJid(), registration, session));
        }
    }

    private @Nullable StanzaError refusal(PushRegistration registration) {
        String domain = registration.service().domain();
        // Refuse this server's own domains as push services. Notifications are sent from the server's JID, so a user
        // could otherwise publish to a local service with the server's privileges.
        if (services.domains().test(domain) || context.isServiceDomain(domain)) {
            return StanzaError.of(Condition.NOT_ALLOWED, domain + " belongs to this server and is not a push service");
        }
        String all = registration.service() + registration.node() + registration.options();
        if (all.getBytes(StandardCharsets.UTF_8).length > MAX_REGISTRATION_BYTES) {
            return StanzaError.of(
                    Condition.POLICY_VIOLATION,
                    "the address, node and form of a push registration must not exceed " + MAX_REGISTRATION_BYTES
                            + " bytes together");
        }
        return null;
    }

    void disable(IqRequest request) {
        UserSession session = sender(request);
        Jid service = session == null ? null : service(request);
        if (session != null && service != null) {
            String node = request.element().attribute("node");
            answerWhenStored(request, session, store.remove(session.address().bareJid(), service, node, session));
        }
    }

    /** Returns the requesting session, or refuses the request and returns null. */
    private @Nullable UserSession sender(IqRequest request) {
        if (request.iq().from() instanceof FullJid from && services.localSession(from) instanceof UserSession session) {
            return session;
        }
        request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "only a client can change its push registrations"));
        return null;
    }

    /** Returns the push service that the request names, or refuses the request and returns null. */
    private static @Nullable Jid service(IqRequest request) {
        String text = request.element().attribute("jid");
        Jid service = text == null ? null : Jid.parse(text);
        if (service == null) {
            request.refuse(StanzaError.of(
                    text == null ? Condition.BAD_REQUEST : Condition.JID_MALFORMED,
                    "the attribute 'jid' must be the address of a push service"));
        }
        return service;
    }

    private static void answerWhenStored(IqRequest request, UserSession session, CompletionStage<Void> stored) {
        session.pending(request.iq(), stored);
        session.deferAckUntil(stored.whenComplete((done, failed) -> {
            if (failed == null) {
                request.answer();
            } else {
                request.refuse(CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again"));
            }
        }));
    }
}
