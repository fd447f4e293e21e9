package org.trestle.feature.calls;

import java.time.Instant;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCall;

/** Creates the values that a node derives from the heartbeats and reports of a call bridge. */
public final class BridgeReports {
    private BridgeReports() {}

    /** Returns a bridge without a site label or a warning. */
    public static AvailableCallBridge host(String domain, String instance, String node, String media, int capacity) {
        return host(domain, instance, node, media, capacity, "");
    }

    public static AvailableCallBridge host(
            String domain, String instance, String node, String media, int capacity, String site) {
        return new AvailableCallBridge(domain, instance, node, media, capacity, site, "", "");
    }

    /** Returns a participant without audio and video, whose nickname is its account. */
    public static LiveCall.Member member(String account, String name, boolean owner) {
        return new LiveCall.Member(account, name, owner, new LiveCall.Connection(account, Instant.EPOCH, false, false));
    }
}
