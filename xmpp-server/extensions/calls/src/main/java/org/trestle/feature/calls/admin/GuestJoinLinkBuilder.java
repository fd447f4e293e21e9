package org.trestle.feature.calls.admin;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;

/**
 * Builds the links with which guests join spaces. Thread-safe.
 *
 * @param defaultOrigin supplies the origin for a guest policy without a URL, or null if no join page is served
 */
public record GuestJoinLinkBuilder(GuestPolicyStore policy, Supplier<@Nullable String> defaultOrigin) {
    /** Returns the address of the page on which guests type a call ID. It is only a path if no origin is known. */
    public String page() {
        return currentOrigin() + "/join";
    }

    /** Returns the link that admits a guest without the passcode. It contains the space's secret. */
    public String link(MeetingSpace space) {
        return currentOrigin() + space.linkPath();
    }

    private String currentOrigin() {
        String url = policy.get().url();
        String origin = url != null ? url : defaultOrigin.get();
        return origin == null ? "" : origin;
    }
}
