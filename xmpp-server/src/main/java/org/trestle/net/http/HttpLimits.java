package org.trestle.net.http;

import java.time.Duration;

/**
 * What one connection, and all of them, may cost.
 *
 * @param connections at once
 * @param strangersPerAddress of them that nobody has logged in on, for each IPv4 address or IPv6 network of 64 bits
 * @param line longest first line of a request, in bytes
 * @param head all its headers together, in bytes
 * @param contents memory for the bodies of all operators' requests, beyond 8 KiB of each, in bytes
 * @param request how long a request may take from its first byte to its last, and a response beyond one second per 16 KiB
 * @param idle how long a connection may rest between two requests
 */
public record HttpLimits(
        int connections, int strangersPerAddress, int line, int head, int contents, Duration request, Duration idle) {
    public static final HttpLimits DEFAULT =
            new HttpLimits(20_000, 100, 8192, 16_384, 16 << 20, Duration.ofSeconds(20), Duration.ofSeconds(75));
}
