package org.trestle.xmpp.route;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * What becomes of stanzas that were sent to another node and not acknowledged by it until it, or this node, was lost. Most
 * had not arrived; the last ones may have. So a message to an account is sent on, or stored: twice, with one id, is better
 * than never. A request, and what is for a component, is answered with an error instead: its sender can ask again, and
 * doing something twice is worse than saying that it is not known to be done.
 */
final class Returns {
    private final Directory directory;
    private final LocalDomains domains;
    private final Delivery delivery;
    private final Undelivered undelivered;
    private final Bounces bounces;
    private final RouteMeters meters;
    private final Delivery.Missed router;
    private final LongPredicate isOwn;
    private final FastThreadLocal<@Nullable Message> last = new FastThreadLocal<>();

    /** {@code isOwn}: whether {@link ComponentWays} of this process care for what was sent on this way. */
    Returns(
            Directory directory,
            LocalDomains domains,
            Delivery delivery,
            Undelivered undelivered,
            Bounces bounces,
            RouteMeters meters,
            Delivery.Missed router,
            LongPredicate isOwn) {
        this.directory = directory;
        this.domains = domains;
        this.delivery = delivery;
        this.undelivered = undelivered;
        this.bounces = bounces;
        this.meters = meters;
        this.router = router;
        this.isOwn = isOwn;
    }

    /** On the event loop that had sent it, in the order in which it had. */
    void returned(NodeBus.Returned back) {
        if (!FrameCodec.isStanza(back.frame())) {
            return; // a word about a receiver, a component or a session that is gone
        }
        Frame frame = FrameCodec.decode(back.frame());
        if (frame instanceof Frame.Tracked tracked) {
            if (!isOwn.test(tracked.way())) {
                ofComponent(tracked.carried().stanza());
            }
        } else if (frame instanceof Frame.Carried carried) {
            returned(carried, back);
        }
    }

    private void returned(Frame.Carried carried, NodeBus.Returned back) {
        Stanza stanza = carried.stanza();
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a stanza on the bus has a receiver");
        }
        Binding survivor = domains.test(to.domain()) ? survivor(to, carried, back) : null;
        if (survivor != null) {
            goesOn(survivor, carried, back);
        } else if (back.had()) {
            return; // it had arrived, and was for nobody who goes on
        } else if (!domains.test(to.domain())) {
            ofComponent(stanza);
        } else if (stanza instanceof Message message) {
            message(message, to, carried, back);
        } else if (stanza instanceof Presence) {
            meters.dropped(Drop.PRESENCE_TO_NOBODY); // a new session asks anew
        } else {
            answered(stanza);
        }
    }

    /** The session that it was sent to, when that has outlived the node; null when it has not. */
    private @Nullable Binding survivor(Jid to, Frame.Carried carried, NodeBus.Returned back) {
        String endpoint = carried.endpoint();
        // Its node may have lost its majority with this one, and the entry that says so is yet to come.
        boolean isInDoubt = back.had() && carried.number() != 0;
        Binding now = present(to, endpoint);
        return now != null
                        && (now.waiting() || !now.node().equals(back.node()) || isInDoubt)
                        && (endpoint != null || now.index() <= back.position())
                ? now
                : null;
    }

    /** Whoever has the session now knows by the number whether it had this already. */
    private void goesOn(Binding session, Frame.Carried carried, NodeBus.Returned back) {
        Stanza stanza = carried.stanza();
        boolean isRepeatable = stanza instanceof Presence || (stanza instanceof Iq iq && !iq.isRequest());
        if (back.had() && carried.number() == 0 && !isRepeatable) {
            return; // nobody could tell, and it has most probably arrived
        }
        Transit again = new Transit(stanza, null, 1, carried.session(), carried.number());
        if (!delivery.to(session, carried.recipient(), again)) {
            delivery.lost(session.session(), carried.recipient(), again);
        }
    }

    private void message(Message message, Jid to, Frame.Carried carried, NodeBus.Returned back) {
        boolean copy = carried.recipient() == Recipient.EACH;
        Transit again =
                new Transit(undelivered.delayed(message, back.at()), null, 1, carried.session(), carried.number());
        Binding present = present(to, carried.endpoint());
        if (present != null && carried.recipient() != Recipient.ADDRESS) {
            if (!delivery.to(present, carried.recipient(), again)) {
                router.missed(again, present.session());
            }
        } else if (present == null && (isTwin(message, copy) || isElsewhere(message, copy, back.position()))) {
            meters.dropped(Drop.ELSEWHERE);
        } else {
            router.missed(again, "");
        }
    }

    /** The session that the message was sent to, or, when only its address was said, whoever has that now. */
    private @Nullable Binding present(Jid to, @Nullable String endpoint) {
        if (endpoint == null) {
            return to instanceof FullJid full ? directory.binding(full.bareJid().toString(), full.resource()) : null;
        }
        for (Binding binding : directory.bindings(to.bare().toString())) {
            if (binding.session().equals(endpoint)) {
                return binding;
            }
        }
        return null;
    }

    private boolean isElsewhere(Message message, boolean copy, long position) {
        return undelivered.isElsewhere(message, copy, position, "");
    }

    /** Of the copies for several sessions that were on the lost node, which follow each other, one goes on. */
    private boolean isTwin(Message message, boolean copy) {
        Message before = last.getIfExists();
        last.set(copy ? message : null);
        return copy && message.equals(before);
    }

    /** Nobody knows whether the component has got it. */
    void ofComponent(Stanza stanza) {
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            router.missed(new Transit(stanza, null, 1), ""); // to hear of an end twice does no harm
        } else {
            answered(stanza);
        }
    }

    /** Who asks learns that nobody knows; an answer is sent on, because who gets it twice heeds one of them. */
    private void answered(Stanza stanza) {
        if (stanza.isError() || (stanza instanceof Iq iq && !iq.isRequest())) {
            router.missed(new Transit(stanza, null, 1), "");
        } else {
            bounces.bounce(stanza, Bounces.NODE_LOST);
        }
    }
}
