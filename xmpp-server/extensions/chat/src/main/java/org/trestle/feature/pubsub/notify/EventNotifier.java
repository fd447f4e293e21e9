package org.trestle.feature.pubsub.notify;

import io.micrometer.core.instrument.Counter;
import java.time.Instant;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.feature.pubsub.model.NotificationInterests;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.store.RemotePepInterestStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Sends pubsub events to a node's explicit subscribers. Events of a PEP node also go to those resources of the account
 * and of its presence subscribers that have announced "+notify" for it (XEP-0163 4.3). These announcements are
 * replicated, so the cluster node that committed a change can determine all recipients by itself. Access is checked for
 * each event. Runs on any event loop.
 */
public final class EventNotifier {
    private final FeatureContext context;
    private final ClusterSessionDirectory directory;
    private final RemotePepInterestStore remote;
    private final Counter sent;

    public EventNotifier(FeatureContext context, RemotePepInterestStore remote) {
        this.context = context;
        this.directory = context.services().cluster().directory();
        this.remote = remote;
        this.sent = context.services().registry().counter("xmpp.pubsub.notifications");
    }

    /**
     * Sends the events that one committed transaction on the account's data has produced. An item is sent on behalf of its
     * publisher, and any other event on behalf of {@code requester}.
     */
    public void send(BareJid account, Jid requester, List<PubSubEvent> events) {
        LazyPresenceSubscriptions roster = new LazyPresenceSubscriptions(context, account);
        IdentityHashMap<PubSubNode, Set<Jid>> audiences = new IdentityHashMap<>();
        for (PubSubEvent event : events) {
            Jid only = event.recipient();
            Jid originator = Objects.requireNonNullElse(event.publisher(), requester);
            if (only != null) {
                send(event, originator, Set.of(only));
            } else if (event.node().config().isOn(PubSubOption.DELIVER_NOTIFICATIONS)) {
                send(
                        event,
                        originator,
                        audiences.computeIfAbsent(event.node(), node -> recipients(event.service(), node, roster)));
            }
        }
    }

    private Set<Jid> recipients(Jid service, PubSubNode node, LazyPresenceSubscriptions roster) {
        Set<Jid> recipients = new LinkedHashSet<>(node.subscriptions());
        if (service instanceof BareJid account) {
            Set<Jid> contacts = new LinkedHashSet<>(List.of(account));
            if (!node.config().text(PubSubOption.ACCESS_MODEL).equals("whitelist")
                    || !node.affiliations().isEmpty()) {
                contacts.addAll(roster.groups().keySet());
            }
            for (Jid contact : contacts) {
                interests(account, contact).forEach((resource, interests) -> {
                    if (interests.contains(node.name())) {
                        recipients.add(resource);
                    }
                });
            }
        }
        // Drop recipients that may not read the node. Also drop a full JID whose bare JID is subscribed, because the
        // notification to the bare JID already reaches that resource.
        recipients.removeIf(each -> !node.isReadableBy(each, roster)
                || (each.resource() != null && node.subscriptions().contains(each.bare())));
        return recipients;
    }

    /**
     * Returns the available resources of a contact, or of the account itself, each with the PEP nodes for which it has
     * announced "+notify".
     */
    Map<Jid, NotificationInterests> interests(BareJid account, Jid contact) {
        Map<Jid, NotificationInterests> resources = new LinkedHashMap<>();
        if (contact instanceof BareJid local && context.services().domains().test(local.domain())) {
            for (Binding binding : directory.bindings(local.toString())) {
                byte[] interests = SessionAvailabilityCodec.interests(binding.attributes());
                if (interests.length > 0) {
                    resources.put(local.withResource(binding.resource()), NotificationInterests.decode(interests));
                }
            }
        } else {
            remote.resources(account, contact).forEach(entry -> resources.put(entry.resource(), entry.interests()));
        }
        return resources;
    }

    private void send(PubSubEvent event, Jid originator, Set<Jid> recipients) {
        if (recipients.isEmpty()) {
            return;
        }
        Payload payload = payload(event, event.content());
        if ((long) payload.bytes().length * recipients.size() > PubSubLimits.MAX_FAN_OUT_BYTES) {
            payload = payload(event, event.brief());
        }
        boolean isHeadline =
                event.node().config().text(PubSubOption.NOTIFICATION_TYPE).equals("headline");
        Message message = new Message(
                isHeadline ? Message.Type.HEADLINE : Message.Type.NORMAL,
                null,
                event.service(),
                Long.toHexString(ThreadLocalRandom.current().nextLong()),
                null,
                payload);
        recipients.forEach(recipient -> context.router().routeOnBehalfOf(originator, message.withTo(recipient), null));
        sent.increment(recipients.size());
    }

    private static Payload payload(PubSubEvent event, Element content) {
        Payload payload = Payload.of(
                Element.of("event", PubSubNamespaces.EVENT).child(content).build());
        return event.delayedMillis() == 0
                ? payload
                : payload.with(Element.of("delay", "urn:xmpp:delay")
                        .attribute(
                                "stamp",
                                Instant.ofEpochMilli(event.delayedMillis()).toString())
                        .build());
    }
}
