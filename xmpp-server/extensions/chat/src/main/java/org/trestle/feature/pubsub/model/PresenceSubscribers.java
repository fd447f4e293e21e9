package org.trestle.feature.pubsub.model;

import java.util.List;
import java.util.Map;
import org.trestle.protocol.jid.Jid;

/**
 * The contacts that are subscribed to an account's presence. They determine who may read a PEP node with the access
 * model "presence" or "roster".
 */
public interface PresenceSubscribers {
    boolean contains(Jid bareJid);

    /** Returns the bare JID of each subscriber with its roster groups. This reads the whole roster. */
    Map<Jid, List<String>> groups();
}
