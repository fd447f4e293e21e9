package org.trestle.xmpp.route;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.JingleMessageDetector;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.route.delivery.CommittedMessageDispatcher;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Chooses the sessions that get an archived message and its carbon copies (RFC 6121 8.5, XEP-0280). It runs on every
 * node while the message's log entry is applied. All nodes then have the same directory and choose the same sessions,
 * and each delivers to its own. Sessions therefore receive messages in the order of the archive.
 */
final class CommittedMessageRouter {
    private final ClusterSessionDirectory directory;
    private final RouteHooks hooks;
    private final CommittedMessageDispatcher dispatcher;

    CommittedMessageRouter(ClusterSessionDirectory directory, RouteHooks hooks, CommittedMessageDispatcher dispatcher) {
        this.directory = directory;
        this.hooks = hooks;
        this.dispatcher = dispatcher;
    }

    /**
     * Delivers an archived message and its carbon copies. Returns false if the message must be delivered to an account,
     * but none of that account's sessions can receive it.
     */
    boolean route(CommittedMessage logged) {
        BareJid recipient = logged.recipient();
        boolean received = recipient == null || routeToRecipient(logged, recipient);
        Jid from = logged.message().from();
        if (logged.hasSentCarbons()
                && from != null
                && from.bare() instanceof BareJid sender
                && !sender.equals(recipient)) {
            List<Binding> bindings = directory.bindings(sender.toString());
            copy(logged, sender, bindings, RouteHooks.Direction.SENT, binding -> false);
        }
        return received;
    }

    private boolean routeToRecipient(CommittedMessage logged, BareJid account) {
        List<Binding> bindings = directory.bindings(account.toString());
        if (logged.isStoredOffline()) {
            // The message is in offline storage, from where sessions with a non-negative priority get it, even if they
            // have only just become available. Send carbon copies to the other sessions only.
            copy(
                    logged,
                    account,
                    bindings,
                    RouteHooks.Direction.RECEIVED,
                    each -> SessionAvailabilityCodec.priority(each) >= 0);
            return true;
        }
        Predicate<Binding> getsOriginal = recipients(logged.message(), bindings);
        List<Binding> receivers = new ArrayList<>(bindings.size());
        for (int i = 0; i < bindings.size(); i++) {
            if (getsOriginal.test(bindings.get(i))) {
                receivers.add(bindings.get(i));
            }
        }
        Message original = null;
        for (int i = 0; i < receivers.size(); i++) {
            Binding binding = receivers.get(i);
            if (dispatcher.isServedHere(binding)) {
                original = original == null ? logged.withArchiveId(account) : original;
                dispatcher.deliver(binding, original, logged.index(), logged.senderPriority(), receivers.size() > 1);
            }
        }
        if (!receivers.isEmpty()
                && dispatcher.isRetainedHere(receivers, logged.submitter(), logged.isSubmittedHere())) {
            dispatcher.retainUntilApplied(
                    receivers, original == null ? logged.withArchiveId(account) : original, logged.index());
        }
        copy(logged, account, bindings, RouteHooks.Direction.RECEIVED, getsOriginal);
        return !receivers.isEmpty();
    }

    /**
     * Returns a predicate for the sessions that get the original message: the addressed resource if it is bound, and
     * otherwise the sessions that would get a message to the bare JID.
     */
    static Predicate<Binding> recipients(Message message, List<Binding> bindings) {
        Jid to = message.to();
        String resource = to == null ? null : to.resource();
        int highest = 0;
        for (int i = 0; i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            if (binding.resource().equals(resource)) {
                return each -> each.resource().equals(resource);
            }
            highest = Math.max(highest, SessionAvailabilityCodec.priority(binding));
        }
        int lowest = JingleMessageDetector.isIn(message) ? SessionAvailabilityCodec.MIN_PRIORITY : highest;
        return each -> SessionAvailabilityCodec.priority(each) >= lowest;
    }

    private void copy(
            CommittedMessage logged,
            BareJid account,
            List<Binding> bindings,
            RouteHooks.Direction direction,
            Predicate<Binding> excluded) {
        RouteHooks.CarbonBuilder carbons = hooks.carbons();
        Message message = logged.message();
        Payload content = null;
        for (int i = 0; carbons != null && i < bindings.size(); i++) {
            Binding binding = bindings.get(i);
            if (SessionAvailabilityCodec.wantsCarbons(binding)
                    && !excluded.test(binding)
                    && !isSender(binding, account, message.from())
                    && dispatcher.isServedHere(binding)) {
                content = content == null ? carbons.copy(logged.withArchiveId(account), direction) : content;
                if (content == null) {
                    return;
                }
                Message copy = new Message(
                        message.type(), account.withResource(binding.resource()), account, null, null, content);
                dispatcher.deliver(binding, copy, logged.index(), logged.senderPriority(), true);
            }
        }
    }

    private static boolean isSender(Binding binding, BareJid account, @Nullable Jid from) {
        return from instanceof FullJid sender
                && sender.resource().equals(binding.resource())
                && sender.bareJid().equals(account);
    }
}
