package org.trestle.feature.devices;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client installation that has access to an account.
 *
 * @param name identifies the device in commands; it is also the name of its FAST tokens
 * @param description the software as the client has named it, or else its resource
 * @param resources the resources of its sessions
 * @param tokenIssued when it got its newest FAST token, or null if it has none
 * @param push whether it gets push notifications
 */
public record Device(
        String name,
        String description,
        List<String> resources,
        @Nullable Instant tokenIssued,
        boolean push) {}
