package org.trestle.xmpp.feature;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers service discovery requests for nodes of the server (XEP-0030 3.2 and 4.2). Runs on the requester's event
 * loop.
 */
public interface DiscoNodeProvider {

    /**
     * Returns the information of the node, or null if this provider does not know it. {@code request} identifies the
     * requester.
     */
    @Nullable
    DiscoInfo description(String node, IqRequest request);

    /** Returns the items of the node, or null if this provider does not know it. */
    @Nullable
    List<DiscoInfo.Item> items(String node, IqRequest request);
}
