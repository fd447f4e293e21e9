package org.trestle.feature.roster;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.GatewayAuthorizer;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Handles the roster requests of senders other than the roster's owner. A gateway with the roster privilege (XEP-0356) sees
 * and changes the items at its own domain, including their subscriptions. All other senders are refused.
 */
final class GatewayRosterHandler {
    private static final Set<String> SUBSCRIPTIONS = Set.of("none", "to", "from", "both", "remove");

    private final FeatureServices services;
    private final StanzaRouter router;
    private final RosterStore rosters;
    private final RosterRequestHandler validator;

    GatewayRosterHandler(
            FeatureServices services, StanzaRouter router, RosterStore rosters, RosterRequestHandler validator) {
        this.services = services;
        this.router = router;
        this.rosters = rosters;
        this.validator = validator;
    }

    void handle(IqRequest request) {
        Jid sender = Objects.requireNonNull(request.iq().from());
        boolean isSet = request.iq().type() == Iq.Type.SET;
        if (!services.componentNames().isGateway(sender.domain())) {
            // RFC 6121 2.1.5. The answer is the same whether or not the account exists.
            request.refuse(
                    isSet
                            ? StanzaError.of(Condition.FORBIDDEN, "only its owner may change a roster")
                            : StanzaError.of(Condition.SERVICE_UNAVAILABLE));
            return;
        }
        try {
            BareJid user = new GatewayAuthorizer(services)
                    .authorize(sender, GatewayPrivilege.ROSTER, request.iq().to());
            if (isSet) {
                set(request, user, sender.domain());
            } else {
                Element.Builder query = Element.of("query", RosterFeature.NAMESPACE);
                rosters.of(user).roster().contacts().stream()
                        .filter(contact ->
                                contact.listed() && contact.jid().domain().equals(sender.domain()))
                        .forEach(contact -> query.child(contact.item()));
                request.answer(query.build());
            }
        } catch (StanzaErrorException refused) {
            request.refuse(refused.error());
        }
    }

    private void set(IqRequest request, BareJid user, String gateway) throws StanzaErrorException {
        Element item = request.element().child("item", RosterFeature.NAMESPACE);
        String text = item == null ? null : item.attribute("jid");
        if (item == null || text == null || request.element().children().size() > 1) {
            throw new StanzaErrorException(
                    Condition.BAD_REQUEST, "a roster set must contain exactly one item with a jid");
        }
        Jid parsed = Jid.parse(text);
        if (parsed == null || !parsed.domain().equals(gateway)) {
            throw new StanzaErrorException(
                    parsed == null ? Condition.JID_MALFORMED : Condition.FORBIDDEN,
                    "the privilege roster covers only contacts at " + gateway);
        }
        String subscription = item.attribute("subscription");
        if (subscription != null && !SUBSCRIPTIONS.contains(subscription)) {
            throw new StanzaErrorException(
                    Condition.BAD_REQUEST, "the subscription must be none, to, from, both or remove");
        }
        String name = item.attribute("name");
        List<String> groups = item.children("group", RosterFeature.NAMESPACE).stream()
                .map(Element::text)
                .toList();
        StanzaError invalid = validator.refusal(name, groups);
        if (invalid != null) {
            throw new StanzaErrorException(invalid);
        }
        Jid jid = parsed.bare();
        boolean wasSubscriber = isSubscriber(user, jid);
        Executor loop = services.cluster().bus().loop();
        rosters.change(
                        user,
                        null,
                        (roster, none) -> RosterUpdate.of(
                                roster.with(changed(roster.contact(jid), name, groups, subscription)), none))
                .thenAcceptAsync(
                        update -> {
                            StanzaError refusal = update.refusal();
                            if (refusal != null) {
                                request.refuse(refusal);
                                return;
                            }
                            request.answer();
                            if (!wasSubscriber && isSubscriber(user, jid)) {
                                sendPresence(user, jid, loop);
                            }
                        },
                        loop);
    }

    private boolean isSubscriber(BareJid user, Jid contact) {
        return rosters.of(user).roster().contact(contact).state().from();
    }

    private static Contact changed(
            Contact before, @Nullable String name, List<String> groups, @Nullable String subscription) {
        if ("remove".equals(subscription)) {
            return Contact.unknown(before.jid());
        }
        Contact listed = before.listed(name, groups);
        if (subscription == null) {
            return listed;
        }
        boolean both = subscription.equals("both");
        return listed.with(
                before.state().withTo(both || subscription.equals("to")).withFrom(both || subscription.equals("from")));
    }

    /** Makes the user's sessions send their presence to a new subscriber, once their nodes know the subscription. */
    private void sendPresence(BareJid user, Jid subscriber, Executor loop) {
        DeliveryPaths paths = router.paths();
        paths.awaitLogDeliveries(paths.appliedIndex(), List.of(user))
                .whenCompleteAsync((applied, failure) -> router.refreshPresence(user, subscriber), loop);
    }
}
