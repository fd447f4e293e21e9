package org.trestle.feature.blocking;

import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.SessionAttribute;
import org.trestle.xmpp.session.UserSession;

/**
 * Applies a change of a block list to the sessions on this node. It pushes the change to sessions that have requested
 * the list, sends unavailable presence to newly blocked JIDs, and sends current presence to unblocked ones. The
 * session gets the same from its local contacts among them.
 */
final class BlockListNotifier implements BiConsumer<@Nullable Row, @Nullable Row> {
    /** Whether the client has requested its block list, and therefore gets pushes (XEP-0191 3.3). */
    private static final SessionAttribute<Boolean> REQUESTED_BLOCK_LIST =
            SessionAttribute.flag(BlockingFeature.NAMESPACE);

    private final FeatureContext context;
    private final FeatureServices services;
    private final AtomicLong numbers = new AtomicLong();

    BlockListNotifier(FeatureContext context) {
        this.context = context;
        this.services = context.services();
    }

    /** Subscribes the session to pushes because it has requested the list. Runs on its event loop. */
    void subscribe(@Nullable Jid jid) {
        if (jid instanceof FullJid full) {
            Binding binding =
                    services.cluster().directory().binding(full.bareJid().toString(), full.resource());
            if (binding != null && services.endpoints().get(binding.session()) instanceof UserSession session) {
                session.set(REQUESTED_BLOCK_LIST, true);
            }
        }
    }

    @Override
    public void accept(@Nullable Row before, @Nullable Row after) {
        BlockList old = BlockList.of(before);
        BlockList now = BlockList.of(after);
        Set<Jid> blocked = now.minus(old.jids());
        Set<Jid> unblocked = old.minus(now.jids());
        String account = after != null ? after.key() : before != null ? before.key() : "";
        if (!blocked.isEmpty()) {
            Element push = BlockingFeature.items("block", blocked);
            sessions(account, session -> {
                push(session, push);
                withdrawPresence(session, now, blocked);
                session.presenceState().blockListChanged(jid -> now.blocks(jid) && !old.blocks(jid));
            });
        }
        if (!unblocked.isEmpty()) {
            boolean all = now.isEmpty() && unblocked.size() > 1;
            Element push = BlockingFeature.items("unblock", all ? Set.of() : unblocked);
            sessions(account, session -> {
                push(session, push);
                unblocked.forEach(jid -> resendPresence(session, jid));
                session.presenceState().blockListChanged(jid -> old.blocks(jid) && !now.blocks(jid));
            });
        }
    }

    /** Runs the task for each of the account's sessions on this node, on the session's event loop. */
    private void sessions(String account, Consumer<UserSession> task) {
        for (Binding binding : services.cluster().directory().bindings(account)) {
            if (services.endpoints().get(binding.session()) instanceof UserSession session) {
                session.onLoop(() -> task.accept(session));
            }
        }
    }

    private void push(UserSession session, Element element) {
        if (session.get(REQUESTED_BLOCK_LIST)) {
            FullJid jid = session.address();
            session.deliver(
                    Iq.of(Iq.Type.SET, jid.bareJid(), jid, "block-" + numbers.incrementAndGet(), element), null);
        }
    }

    /** Sends unavailable presence to the blocked JIDs that have received this session's presence. */
    private void withdrawPresence(UserSession session, BlockList list, Set<Jid> blocked) {
        for (Jid recipient : session.presenceState().removeDirected(list::blocks)) {
            sendUnavailable(session, recipient);
        }
        for (Jid jid : blocked) {
            if (session.presence() != null && isSubscriber(session, jid)) {
                sendUnavailable(session, jid);
            }
        }
        if (session.presence() != null && blocked.stream().anyMatch(jid -> jid.local() == null)) {
            context.presence().get().localSubscribers(session.address().bareJid()).stream()
                    .filter(subscriber -> blocked.contains(Jid.of(subscriber.domain())))
                    .forEach(subscriber -> sendUnavailable(session, subscriber));
        }
    }

    private void sendUnavailable(UserSession session, Jid to) {
        context.router().route(Presence.of(Presence.Type.UNAVAILABLE, session.address(), to), null);
    }

    private void resendPresence(UserSession session, Jid unblocked) {
        Presence presence = session.presence();
        if (presence != null && isSubscriber(session, unblocked)) {
            context.router().route(presence.withTo(unblocked), null);
        }
        if (presence != null && unblocked.local() == null) {
            context.presence().get().localSubscribers(session.address().bareJid()).stream()
                    .filter(subscriber -> unblocked.equals(Jid.of(subscriber.domain())))
                    .forEach(subscriber -> context.router().route(presence.withTo(subscriber), null));
        }
        if (presence != null
                && !services.domains().test(unblocked.domain())
                && context.presence().get().isInRoster(session.address().bareJid(), unblocked)) {
            context.router().route(Presence.of(Presence.Type.PROBE, session.address(), unblocked.bare()), session);
        }
    }

    private boolean isSubscriber(UserSession session, Jid other) {
        BareJid account = session.address().bareJid();
        return context.presence().get().isSubscriber(account, other);
    }
}
