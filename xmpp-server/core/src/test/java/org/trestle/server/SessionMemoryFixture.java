package org.trestle.server;

import java.util.ArrayList;
import java.util.List;

/** The cluster and the helpers of {@code SessionMemoryTest}, and of its counterpart with features. */
public abstract class SessionMemoryFixture extends SmallMemoryCluster {
    public List<Peer> detachedAnonymous(int count) throws Exception {
        List<Peer> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Peer peer = anonymous(0);
            detach(peer);
            all.add(peer);
        }
        return all;
    }
}
