package org.trestle.xmpp.feature;

import java.util.List;
import org.trestle.protocol.xml.Element;

/**
 * Answers service discovery requests about the PEP nodes of accounts (XEP-0163 6.2). Runs on the requester's event
 * loop.
 */
public interface AccountDiscoNodeProvider {
    /** Answers a disco#info or disco#items request for a node. The sender may be anybody, and the account may not exist. */
    void describeNode(IqRequest request, String node);

    /**
     * Answers a disco#items request to an account. The result lists {@code resources} and the PEP nodes that the
     * requester may see.
     */
    void listNodes(IqRequest request, List<Element> resources);
}
