package org.trestle.feature.push;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Publishes notifications to push services (XEP-0357 7), and removes a registration that its service keeps rejecting. Thread-safe. */
final class PushPublisher {
    /** Whether notifications contain the sender and the text. They do not if the row is absent. */
    static final ClusterWideSetting<Boolean> CONTENT = ClusterWideSetting.flag("push.content");

    static final String ID_PREFIX = "push";
    static final String PUBSUB = "http://jabber.org/protocol/pubsub";

    /** A registration is removed after this many consecutive permanent errors, as counted by one node. */
    static final int MAX_REJECTIONS = 16;

    /**
     * The body of a notification that does not contain the message's text. A body is needed because push services give
     * high priority only to notifications that have one.
     */
    static final String PLACEHOLDER = "New message";

    private static final int MAX_TRACKED = 20_000;
    private static final String STANZA_ERRORS = "urn:ietf:params:xml:ns:xmpp-stanzas";

    private record Device(BareJid account, Jid service, String node) {}

    private final FeatureContext context;
    private final PushRegistrationStore store;
    private final MeterRegistry registry;
    private final PushThrottle<Device> throttle;

    private final AtomicLong numbers = new AtomicLong();

    /**
     * The number of consecutive permanent errors of each push registration, by its fingerprint. The map is cleared when
     * it reaches {@link #MAX_TRACKED} entries.
     */
    private final Map<String, Integer> rejections = new ConcurrentHashMap<>();

    PushPublisher(FeatureContext context, PushRegistrationStore store) {
        this.context = context;
        this.store = store;
        this.registry = context.services().registry();
        this.throttle = new PushThrottle<>(context.services().timers(), this::publish);
        for (String result : List.of("sent", "accepted", "failed", "dropped")) {
            registry.counter("xmpp.push.notifications", "result", result);
        }
    }

    void notify(BareJid account, PushRegistration registration, PushEvent event) {
        if (!throttle.submit(new Device(account, registration.service(), registration.node()), event)) {
            count("dropped");
        }
    }

    /**
     * Sends a notification to a device's push service. The registration is looked up again first, because it may have
     * been removed while the rate limit delayed the notification.
     */
    private void publish(Device device, PushEvent event) {
        for (PushRegistration registration : store.of(device.account())) {
            if (registration.isFor(device.service(), device.node())) {
                String id =
                        ID_PREFIX + "-" + registration.fingerprint(device.account()) + "-" + numbers.incrementAndGet();
                count("sent");
                Iq request = Iq.of(
                        Iq.Type.SET,
                        Jid.of(device.account().domain()),
                        device.service(),
                        id,
                        content(registration, event));
                // The caller may be in the middle of delivering a stanza, so the request is routed in a later task.
                context.services()
                        .cluster()
                        .bus()
                        .loop()
                        .execute(() -> context.router().route(request, null));
            }
        }
    }

    private Element content(PushRegistration registration, PushEvent event) {
        boolean withContent = CONTENT.get(context.services().cluster().tables()) != null;
        String body = withContent && event.body() != null ? event.body() : PLACEHOLDER;
        List<Field> fields = new ArrayList<>();
        fields.add(Field.result("message-count", List.of("1")));
        fields.add(Field.result("last-message-body", List.of(body)));
        if (withContent) {
            fields.add(Field.result("last-message-sender", List.of(event.sender())));
        }
        Element summary = DataForm.of(DataForm.Type.SUBMIT, "urn:xmpp:push:summary", null, null, fields)
                .element();
        Element notification =
                Element.of("notification", PushFeature.NAMESPACE).child(summary).build();
        Element.Builder pubsub = Element.of("pubsub", PUBSUB)
                .child(Element.of("publish", PUBSUB)
                        .attribute("node", registration.node().isEmpty() ? null : registration.node())
                        .child(Element.of("item", PUBSUB).child(notification).build())
                        .build());
        if (!registration.options().isEmpty()) {
            pubsub.child(Element.of("publish-options", PUBSUB)
                    .child(Element.parse(registration.options()))
                    .build());
        }
        return pubsub.build();
    }

    /**
     * Handles a push service's response to a notification. The response can arrive at any node, so the registration is
     * identified by a fingerprint in the IQ's ID.
     */
    void answered(Iq response) {
        String fingerprint = response.id().split("-", -1)[1];
        BareJid account = store.owner(fingerprint);
        if (account == null) {
            return;
        }
        for (PushRegistration registration : store.of(account)) {
            if (registration.service().equals(response.from())
                    && registration.fingerprint(account).equals(fingerprint)) {
                count(response.isError() ? "failed" : "accepted");
                if (reachesRejectionLimit(fingerprint, response)) {
                    store.remove(account, registration.service(), registration.node(), null);
                }
            }
        }
    }

    private boolean reachesRejectionLimit(String fingerprint, Iq response) {
        if (!response.isError()) {
            rejections.remove(fingerprint);
        }
        if (!isRejection(response)) {
            return false;
        }
        if (rejections.size() >= MAX_TRACKED) {
            rejections.clear();
        }
        return rejections.merge(fingerprint, 1, Integer::sum) >= MAX_REJECTIONS
                && rejections.remove(fingerprint) != null;
    }

    /**
     * Returns whether the response is a permanent error from the push service. Temporary errors and failures to reach
     * the service do not count, because they do not show that the registration is invalid.
     */
    private static boolean isRejection(Iq response) {
        Element error = response.isError() ? response.child("error", Namespaces.CLIENT) : null;
        return error != null
                && !"wait".equals(error.attribute("type"))
                && error.child("remote-server-not-found", STANZA_ERRORS) == null
                && error.child("remote-server-timeout", STANZA_ERRORS) == null;
    }

    private void count(String result) {
        registry.counter("xmpp.push.notifications", "result", result).increment();
    }
}
