package org.trestle.xmpp.route;

import java.util.List;
import java.util.function.Predicate;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.delivery.SessionDelivery;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Sends carbon copies (XEP-0280) to the other resources of a message's sender and recipient. A copy is dropped, never
 * bounced, if its resource has gone. If no resource has enabled carbons, the cost is one scan of the account's
 * bindings.
 */
final class CarbonRouting {
    private final ClusterSessionDirectory directory;
    private final RouteHooks hooks;
    private final SessionDelivery delivery;

    CarbonRouting(ClusterSessionDirectory directory, RouteHooks hooks, SessionDelivery delivery) {
        this.directory = directory;
        this.hooks = hooks;
        this.delivery = delivery;
    }

    /**
     * Sends carbon copies of a message to the sender's other resources. A message to the sender's own account is
     * skipped here, because {@link #received} copies it.
     */
    void sent(Jid sender, Message message, Envelope envelope) {
        Jid to = message.to();
        if (to != null && sender.bare() instanceof BareJid account && !to.bare().equals(account)) {
            copy(
                    account,
                    message,
                    envelope,
                    RouteHooks.Direction.SENT,
                    binding -> binding.resource().equals(sender.resource()));
        }
    }

    /**
     * Copies a message to the recipient's other resources.
     *
     * @param getsOriginal matches the resources that get the original
     */
    void received(BareJid account, Message message, Envelope envelope, Predicate<Binding> getsOriginal) {
        if (envelope.hops() == 0) {
            FullJid sender =
                    message.from() instanceof FullJid full && full.bareJid().equals(account) ? full : null;
            copy(
                    account,
                    message,
                    envelope,
                    RouteHooks.Direction.RECEIVED,
                    binding -> getsOriginal.test(binding)
                            || (sender != null && binding.resource().equals(sender.resource())));
        }
    }

    private void copy(
            BareJid account,
            Message message,
            Envelope envelope,
            RouteHooks.Direction direction,
            Predicate<Binding> excluded) {
        RouteHooks.CarbonBuilder copies = hooks.carbons();
        if (copies == null) {
            return;
        }
        List<Binding> bindings = directory.bindings(account.toString());
        if (!isWanted(bindings)) {
            return;
        }
        // A received message already has the stanza ID of the recipient's account. A sent copy gets one from the
        // sender's account.
        Message marked = direction == RouteHooks.Direction.SENT
                ? hooks.stamped(hooks.sanitized(message, account), account)
                : message;
        Payload content = null;
        for (Binding binding : bindings) {
            if (SessionAvailabilityCodec.wantsCarbons(binding) && !excluded.test(binding)) {
                content = content == null ? copies.copy(marked, direction) : content;
                if (content == null) {
                    return;
                }
                Message copy = new Message(
                        message.type(), account.withResource(binding.resource()), account, null, null, content);
                delivery.deliverTo(binding, RecipientSelectionMode.EACH, envelope.with(copy));
            }
        }
    }

    private static boolean isWanted(List<Binding> bindings) {
        for (int i = 0; i < bindings.size(); i++) {
            if (SessionAvailabilityCodec.wantsCarbons(bindings.get(i))) {
                return true;
            }
        }
        return false;
    }
}
