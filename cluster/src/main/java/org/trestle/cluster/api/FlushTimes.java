package org.trestle.cluster.api;

import java.time.Duration;

/** How long the latest flushes of a node's Raft log took. */
public record FlushTimes(Duration median, Duration longest) {}
