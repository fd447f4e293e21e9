package org.trestle.xmpp.route;

import io.micrometer.core.instrument.MeterRegistry;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionLimits;
import org.trestle.xmpp.session.SessionMemory;

/** The dependencies that the parts of the router share. */
public record RouterParts(
        Cluster cluster,
        LocalDomains domains,
        Endpoints endpoints,
        SessionLimits limits,
        PeerPriorities priorities,
        SessionMemory memory,
        MeterRegistry registry) {}
