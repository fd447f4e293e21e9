package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceExtension;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionAvailabilityCodec;
import org.trestle.xmpp.session.UserSession;

/**
 * Broadcasts and probes presence according to the roster, and applies subscription stanzas. A subscription stanza
 * between two local accounts is never routed. Instead, one replicated command changes both rosters, and
 * {@link RosterNotifier} delivers the stanza to the clients together with that change.
 */
final class SubscriptionRules implements PresenceRules {
    private static final CompletionStage<Void> DONE = CompletableFuture.completedFuture(null);

    private final ClusterSessionDirectory directory;
    private final Accounts accounts;
    private final LocalDomains domains;
    private final StanzaRouter router;
    private final RosterStore rosters;
    private final RosterLimits limits;
    private final RosterMeters meters;
    private final RosterNotifier changes;
    private final SubscriptionTokens tokens;

    SubscriptionRules(
            FeatureServices services,
            StanzaRouter router,
            RosterStore rosters,
            RosterLimits limits,
            RosterMeters meters,
            RosterNotifier changes,
            SubscriptionTokens tokens) {
        this.directory = services.cluster().directory();
        this.accounts = services.accounts();
        this.domains = services.domains();
        this.router = router;
        this.rosters = rosters;
        this.limits = limits;
        this.meters = meters;
        this.changes = changes;
        this.tokens = tokens;
    }

    @Override
    public PresenceExtension extension() {
        return changes.extension();
    }

    @Override
    public void extend(PresenceExtension extension) {
        changes.extend(extension);
    }

    @Override
    public List<ContactChange> recentChanges(BareJid account) {
        return changes.recent().of(account);
    }

    @Override
    public void catchUp(UserSession session, List<ContactChange> missed) {
        changes.catchUp(session, missed);
    }

    @Override
    public List<Jid> otherSubscribers(BareJid account) {
        return rosters.of(account).roster().contacts().stream()
                .filter(contact -> contact.state().from() && !isAccount(contact.jid()))
                .map(Contact::jid)
                .toList();
    }

    @Override
    public void migrated(UserSession session) {
        changes.returned(session);
    }

    @Override
    public boolean isSubscriber(BareJid account, Jid watcher) {
        return rosters.isSubscriber(account, watcher.bare());
    }

    @Override
    public List<BareJid> localSubscribers(BareJid account) {
        return localContacts(account, SubscriptionState::from);
    }

    @Override
    public List<BareJid> localPublishers(BareJid account) {
        return localContacts(account, SubscriptionState::to);
    }

    private List<BareJid> localContacts(BareJid account, Predicate<SubscriptionState> isSubscribed) {
        List<BareJid> stored = new ArrayList<>();
        for (Contact contact : rosters.of(account).roster().contacts()) {
            if (isSubscribed.test(contact.state())
                    && isAccount(contact.jid())
                    && !contact.jid().equals(account)) {
                stored.add((BareJid) contact.jid());
            }
        }
        return rosters.sharedOf(account).with(stored);
    }

    @Override
    public boolean isSubscribedTo(BareJid account, Jid contact) {
        return rosters.of(account).roster().contact(contact).state().to();
    }

    @Override
    public boolean isInRoster(BareJid account, Jid contact) {
        return rosters.sharedOf(account).contains(contact.bare())
                || rosters.of(account).roster().contact(contact.bare()).listed();
    }

    /**
     * Broadcasts presence (RFC 6121 4.2.2, 4.4.2, 4.5.2). Initial presence also sends probes (4.3.1) and the pending
     * subscription requests (3.1.2, 3.1.3).
     */
    @Override
    public void broadcast(UserSession session, Presence presence, boolean initial) {
        BareJid account = session.address().bareJid();
        boolean begins = initial && presence.type() == Presence.Type.AVAILABLE;
        for (Contact contact : rosters.of(account).roster().contacts()) {
            SubscriptionState state = contact.state();
            boolean isRouted = !isAccount(contact.jid());
            if (state.from() && isRouted) {
                router.route(presence.withTo(contact.jid()), session);
            }
            if (begins && state.to() && isRouted) {
                probe(session, contact.jid());
            }
            if (begins && state.out() && !isAccount(contact.jid())) {
                router.route(Presence.of(Presence.Type.SUBSCRIBE, account, contact.jid()), session);
            }
            if (begins && state.in() && !rosters.sharedOf(account).contains(contact.jid())) {
                RosterNotifier.sendRequest(session, contact);
            }
        }
    }

    private boolean isAccount(Jid jid) {
        return jid instanceof BareJid && domains.test(jid.domain());
    }

    /**
     * Probes a contact's presence. If the contact is a local account, a probe goes directly to each resource that the
     * session directory lists as available. No unavailable presence is generated for its other resources.
     */
    private void probe(UserSession session, Jid contact) {
        if (!(contact instanceof BareJid account) || !isAccount(contact)) {
            router.route(Presence.of(Presence.Type.PROBE, session.address(), contact), session);
            return;
        }
        for (Binding binding : directory.bindings(account.toString())) {
            if (SessionAvailabilityCodec.isAvailable(binding)) {
                router.route(
                        Presence.of(Presence.Type.PROBE, session.address(), account.withResource(binding.resource())),
                        session);
            }
        }
    }

    @Override
    public void subscription(UserSession session, Presence sent) {
        BareJid account = session.address().bareJid();
        Jid to = sent.to();
        if (to == null || to.equals(account)) {
            return;
        }
        BareJid other = isAccount(to) ? (BareJid) to : null;
        Presence stamped = sent.withFrom(account);
        if (accounts.isTemporary(account.toString())) {
            session.reportRefusal(stamped, AccountsOnlyIqHandler.REFUSAL);
            refuse(session, stamped, AccountsOnlyIqHandler.REFUSAL);
            return;
        }
        boolean asksForMore = sent.type() == Presence.Type.SUBSCRIBE || sent.type() == Presence.Type.SUBSCRIBED;
        if (asksForMore
                && other != null
                && rosters.sharedOf(account).contains(other)
                && useToken(stamped, other) == null) {
            return; // The members of a group are subscribed to each other already (RFC 6121 3.1.3).
        }
        AtomicBoolean wasSubscriber = new AtomicBoolean();
        CompletionStage<RosterUpdate> changed = rosters.change(session, other, (ownRoster, contactRoster) -> {
            wasSubscriber.set(ownRoster.contact(to).state().from());
            return sent(stamped, account, to, other, ownRoster, contactRoster);
        });
        finish(session, stamped, changed, draft -> {
            if (draft.refusal() == null) {
                draft.onward().forEach(stanza -> router.route(stanza, session));
                if (other == null
                        && draft.onward().isEmpty()
                        && session.hasMigrated()
                        && (wasSubscriber.get() || sent.type() == Presence.Type.UNSUBSCRIBED)) {
                    // The previous node may have failed after the commit. The contact ignores a duplicate.
                    router.route(stamped, session);
                    return changes.afterApproval(session, account, to);
                }
                return gains(wasSubscriber.get(), draft, to) ? changes.afterApproval(session, account, to) : DONE;
            }
            if (!session.willResend()) {
                refuse(session, stamped, draft.refusal());
            }
            return DONE;
        });
    }

    /**
     * Returns whether this update has made the contact a subscriber. The current roster cannot tell, because it may
     * already have a later approval that has not been routed yet.
     */
    private static boolean gains(boolean wasSubscriber, RosterUpdate update, Jid contact) {
        return !wasSubscriber && update.acting().contact(contact).state().from();
    }

    /** Runs {@code onward} on the sender's event loop after the change. The stanza is finished when its result completes. */
    private static void finish(
            ConnectedPeer sender,
            Presence stanza,
            CompletionStage<RosterUpdate> changed,
            Function<RosterUpdate, CompletionStage<Void>> onward) {
        CompletionStage<Void> finished = changed.exceptionally(
                        failure -> RosterUpdate.refused(StanzaError.of(Condition.INTERNAL_SERVER_ERROR)))
                .thenComposeAsync(onward, sender.continuation());
        sender.pending(stanza, finished);
        sender.deferAckUntil(finished);
    }

    private static void refuse(UserSession session, Presence sent, StanzaError stanzaError) {
        Stanza error = stanzaError.error(sent);
        if (error != null) {
            session.deliver(error.withTo(session.address()), null);
        }
    }

    private RosterUpdate sent(
            Presence stanza, BareJid account, Jid to, @Nullable BareJid other, Roster ownRoster, Roster contactRoster) {
        Presence.Type type = stanza.type();
        SubscriptionTransitions.Step step = SubscriptionTransitions.outbound(ownRoster.contact(to), type);
        Roster own = ownRoster.with(step.contact());
        if (!step.forwarded()) {
            return RosterUpdate.of(own, contactRoster);
        }
        if (other == null) {
            return new RosterUpdate(own, contactRoster, false, List.of(stanza), null);
        }
        if (!exists(other)) {
            return RosterUpdate.of(own, contactRoster);
        }
        Change token = useToken(stanza, other);
        SubscriptionTransitions.Received received = SubscriptionTransitions.received(
                token == null ? contactRoster : invited(contactRoster, account), account, type, storedContent(stanza));
        if (received.answer() != null) {
            own = SubscriptionTransitions.received(own, to, received.answer(), SubscriptionStanzaPayload.NOTHING)
                    .roster();
        }
        if (token == null) {
            return new RosterUpdate(own, received.roster(), type == Presence.Type.SUBSCRIBED, List.of(), null);
        }
        // The inviter subscribes in return (XEP-0379 3.5).
        SubscriptionTransitions.Received reverse =
                SubscriptionTransitions.received(own, to, Presence.Type.SUBSCRIBE, SubscriptionStanzaPayload.NOTHING);
        Roster inviter = reverse.answer() == null
                ? received.roster()
                : SubscriptionTransitions.received(
                                received.roster(), account, reverse.answer(), SubscriptionStanzaPayload.NOTHING)
                        .roster();
        return new RosterUpdate(reverse.roster(), inviter, false, List.of(), null, token);
    }

    /** Returns the writes that use up the token in a subscription request, or null if it has no valid one. */
    private @Nullable Change useToken(Presence stanza, BareJid recipient) {
        Element preauth = stanza.type() == Presence.Type.SUBSCRIBE
                ? stanza.content().child("preauth", SubscriptionTokens.NAMESPACE)
                : null;
        String token = preauth == null ? null : preauth.attribute("token");
        return token == null ? null : tokens.use(token, recipient);
    }

    /** Returns an inviter's roster in which the invitee is pre-approved, and is asked for a subscription in return. */
    private static Roster invited(Roster inviter, Jid invitee) {
        Contact contact = SubscriptionTransitions.outbound(inviter.contact(invitee), Presence.Type.SUBSCRIBED)
                .contact();
        return inviter.with(SubscriptionTransitions.outbound(contact, Presence.Type.SUBSCRIBE)
                .contact());
    }

    /**
     * Returns whether the account exists. Callers must not reveal the result to the sender of a stanza (RFC 6121
     * 8.5.1).
     */
    private boolean exists(BareJid account) {
        String key = account.toString();
        return accounts.exists(key)
                || rosters.of(account).version() > 0
                || (!directory.bindings(key).isEmpty() && !accounts.isAnonymous(key));
    }

    private SubscriptionStanzaPayload storedContent(Presence stanza) {
        SubscriptionStanzaPayload content = SubscriptionStanzaPayload.of(stanza, limits.request());
        if (content == null) {
            meters.refused(RosterMeters.Limit.REQUEST);
            return SubscriptionStanzaPayload.NOTHING;
        }
        return content;
    }

    /** Handles subscriptions and probes from senders that are not local accounts: components and their users. */
    boolean inbound(Presence presence, BareJid account, @Nullable StanzaSource sender) {
        Jid from = presence.from();
        if (from == null) {
            return false;
        }
        if (presence.type() == Presence.Type.PROBE) {
            return probed(from, account, sender);
        }
        if (isAccount(from.bare())) {
            return false;
        }
        if (exists(account)) {
            Jid contact = from.bare();
            CompletionStage<RosterUpdate> changed = rosters.changeLatest(account, (roster, none) -> {
                Change token = useToken(presence, account);
                SubscriptionTransitions.Received received = SubscriptionTransitions.received(
                        token == null ? roster : invited(roster, contact),
                        contact,
                        presence.type(),
                        storedContent(presence));
                if (token != null) {
                    List<Presence> onward = List.of(
                            Presence.of(Presence.Type.SUBSCRIBED, account, contact),
                            Presence.of(Presence.Type.SUBSCRIBE, account, contact));
                    return new RosterUpdate(received.roster(), none, false, onward, null, token);
                }
                Presence.Type answer = received.answer();
                return new RosterUpdate(
                        received.roster(),
                        none,
                        false,
                        answer == null ? List.of() : List.of(Presence.of(answer, account, contact)),
                        null);
            });
            if (sender instanceof ConnectedPeer endpoint) {
                finish(endpoint, presence, changed, draft -> {
                    draft.onward().forEach(stanza -> router.route(stanza, null));
                    Stanza error =
                            draft.refusal() == null ? null : draft.refusal().error(presence);
                    if (error != null) {
                        router.route(error, null);
                    }
                    // A subscriber that asks again has missed the approval, and may have ignored the presence too.
                    boolean isApproved =
                            draft.onward().stream().anyMatch(each -> each.type() == Presence.Type.SUBSCRIBED);
                    return isApproved ? changes.afterApproval(endpoint, account, contact) : DONE;
                });
            }
        }
        return true;
    }

    /**
     * Handles a presence probe. The server answers a probe for an account without an available resource; available
     * resources answer it themselves (RFC 6121 4.3.2).
     */
    private boolean probed(Jid from, BareJid account, @Nullable StanzaSource sender) {
        Contact contact =
                rosters.sharedOf(account).applyTo(rosters.of(account).roster().contact(from.bare()));
        if (contact.state().from()) {
            for (Binding binding : directory.bindings(account.toString())) {
                if (SessionAvailabilityCodec.isAvailable(binding)) {
                    return false;
                }
            }
            router.route(Presence.of(Presence.Type.UNAVAILABLE, account, from), sender);
            return true;
        }
        if (contact.listed() && !isAccount(from.bare())) {
            router.route(Presence.of(Presence.Type.UNSUBSCRIBED, account, from.bare()), sender);
        }
        return false;
    }
}
