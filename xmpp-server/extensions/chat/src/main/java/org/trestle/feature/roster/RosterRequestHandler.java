package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.session.UserSession;

/** Handles clients' roster requests (RFC 6121 2.2 to 2.5), with the errors of 2.3.3 and 2.5.3. */
final class RosterRequestHandler {
    private final FeatureServices services;
    private final StanzaRouter router;
    private final RosterStore rosters;
    private final RosterNotifier notifier;
    private final RosterLimits limits;
    private final RosterMeters meters;

    RosterRequestHandler(
            FeatureServices services,
            StanzaRouter router,
            RosterStore rosters,
            RosterNotifier notifier,
            RosterLimits limits,
            RosterMeters meters) {
        this.services = services;
        this.router = router;
        this.rosters = rosters;
        this.notifier = notifier;
        this.limits = limits;
        this.meters = meters;
    }

    private static @Nullable FullJid requester(IqRequest request) {
        return request.iq().from() instanceof FullJid full ? full : null;
    }

    private @Nullable UserSession session(FullJid jid) {
        Binding binding = services.cluster().directory().binding(jid.bareJid().toString(), jid.resource());
        return binding != null && services.endpoints().get(binding.session()) instanceof UserSession session
                ? session
                : null;
    }

    /** Returns the roster (RFC 6121 2.2), or an empty result if the client already has the current version (2.6). */
    void get(IqRequest request) {
        FullJid from = requester(request);
        UserSession session = from == null ? null : session(from);
        if (from == null || session == null) {
            request.refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
            return;
        }
        RosterStore.VersionedRoster held = rosters.of(from.bareJid());
        SharedContacts shared = rosters.sharedOf(from.bareJid());
        RosterVersions.advance(session, held.version());
        RosterVersions.setShared(session, shared.version());
        String known = request.element().attribute("ver");
        String now = held.version() + shared.version();
        if (now.equals(known)) {
            request.answer();
            return;
        }
        request.answer(listed(shared.applyTo(held.roster()), known == null ? null : now));
    }

    /**
     * Builds the roster {@code query} element. Contacts that are not roster items, because they have only requested a
     * subscription, are omitted.
     */
    static Element listed(Collection<Contact> contacts, @Nullable String version) {
        Element.Builder query = Element.of("query", RosterFeature.NAMESPACE).attribute("ver", version);
        for (Contact contact : contacts) {
            if (contact.listed()) {
                query.child(contact.item());
            }
        }
        return query.build();
    }

    /** Adds, updates or removes an item (RFC 6121 2.3 to 2.5). */
    void set(IqRequest request) {
        List<Element> items = request.element().children();
        FullJid from = requester(request);
        Element item = items.size() == 1 ? items.get(0) : null;
        String text = item == null ? null : item.attribute("jid");
        if (from == null || item == null || !item.is("item", RosterFeature.NAMESPACE) || text == null) {
            request.refuse(
                    StanzaError.of(Condition.BAD_REQUEST, "a roster set must contain exactly one item with a jid"));
            return;
        }
        Jid jid = Jid.parse(text);
        if (jid == null) {
            request.refuse(StanzaError.of(Condition.JID_MALFORMED));
        } else if ("remove".equals(item.attribute("subscription"))) {
            remove(request, from.bareJid(), jid.bare());
        } else {
            put(request, rosters.sharedOf(from.bareJid()), jid.bare(), item);
        }
    }

    /** Adds or updates an item. A client can set only the name and the groups of an item (RFC 6121 2.3, 2.4). */
    private void put(IqRequest request, SharedContacts shared, Jid contact, Element item) {
        List<String> groups = new ArrayList<>();
        for (Element child : item.children()) {
            if (child.is("group", RosterFeature.NAMESPACE)) {
                groups.add(child.text());
            }
        }
        String name = item.attribute("name");
        StanzaError error = refusal(name, groups);
        if (error != null) {
            request.refuse(error);
            return;
        }
        change(
                request,
                null,
                (ownRoster, none) ->
                        RosterUpdate.of(ownRoster.with(shared.edited(ownRoster.contact(contact), name, groups)), none),
                session -> {});
    }

    /** Returns the error for an item with this name and these groups, or null if they are valid. */
    @Nullable
    StanzaError refusal(@Nullable String name, List<String> groups) {
        if (name != null && name.length() > limits.name()) {
            return limitExceeded(RosterMeters.Limit.NAME, "a name may have at most " + limits.name() + " characters");
        }
        if (groups.size() > limits.groups()) {
            return limitExceeded(RosterMeters.Limit.GROUPS, "an item may be in at most " + limits.groups() + " groups");
        }
        Set<String> distinct = new HashSet<>();
        for (String group : groups) {
            if (group.isEmpty()) {
                return StanzaError.of(Condition.NOT_ACCEPTABLE, "a group name must not be empty");
            }
            if (group.length() > limits.name()) {
                return limitExceeded(
                        RosterMeters.Limit.NAME, "a group name may have at most " + limits.name() + " characters");
            }
            if (!distinct.add(group)) {
                return StanzaError.of(Condition.BAD_REQUEST, "an item must not list a group twice");
            }
        }
        return null;
    }

    private StanzaError limitExceeded(RosterMeters.Limit limit, String text) {
        meters.refused(limit);
        return StanzaError.of(Condition.NOT_ACCEPTABLE, text);
    }

    /**
     * Removes an item, which cancels the subscriptions in both directions (RFC 6121 2.5). A shared contact loses only what the
     * user has added, and is pushed again.
     */
    private void remove(IqRequest request, BareJid account, Jid contact) {
        BareJid other =
                contact instanceof BareJid bare && services.domains().test(bare.domain()) && !bare.equals(account)
                        ? bare
                        : null;
        boolean isShared = rosters.sharedOf(account).contains(contact);
        change(
                request,
                other,
                (ownRoster, contactRoster) ->
                        isShared && !ownRoster.contact(contact).listed()
                                ? RosterUpdate.of(ownRoster, contactRoster)
                                : removed(account, contact, other != null, ownRoster, contactRoster),
                session -> {
                    if (isShared) {
                        notifier.pushAgain(session, contact);
                    }
                });
    }

    private static RosterUpdate removed(
            BareJid account, Jid jid, boolean here, Roster ownRoster, Roster contactRoster) {
        Contact contact = ownRoster.contact(jid);
        if (!contact.listed()) {
            return RosterUpdate.refused(StanzaError.of(Condition.ITEM_NOT_FOUND));
        }
        SubscriptionState state = contact.state();
        Roster others = contactRoster;
        List<Presence> onward = new ArrayList<>(2);
        List<Presence.Type> ends = new ArrayList<>(2);
        if (state.to() || state.out()) {
            ends.add(Presence.Type.UNSUBSCRIBE);
        }
        if (state.from() || state.in()) {
            ends.add(Presence.Type.UNSUBSCRIBED);
        }
        for (Presence.Type end : ends) {
            if (here) {
                others = SubscriptionTransitions.received(others, account, end, SubscriptionStanzaPayload.NOTHING)
                        .roster();
            } else {
                onward.add(Presence.of(end, account, jid));
            }
        }
        return new RosterUpdate(ownRoster.with(Contact.unknown(jid)), others, false, onward, null);
    }

    private void change(
            IqRequest request, @Nullable BareJid other, RosterStore.Plan plan, Consumer<UserSession> afterAnswer) {
        FullJid from = requester(request);
        UserSession session = from == null ? null : session(from);
        if (session == null) {
            request.refuse(StanzaError.of(Condition.SERVICE_UNAVAILABLE));
            return;
        }
        session.deferAckUntil(rosters.change(session, other, plan)
                .whenComplete((draft, failed) -> session.runLater(() -> {
                    StanzaError refusal =
                            failed == null ? draft.refusal() : StanzaError.of(Condition.INTERNAL_SERVER_ERROR);
                    if (refusal == null) {
                        request.answer();
                        afterAnswer.accept(session);
                        draft.onward().forEach(stanza -> router.route(stanza, session));
                    } else {
                        request.refuse(refusal);
                    }
                })));
    }
}
