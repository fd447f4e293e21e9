package org.trestle.xmpp.route;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.Predicate;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.SessionLimits;
import org.trestle.xmpp.session.SessionMemory;

/**
 * The dependencies of a {@link Router}.
 *
 * @param isComponent whether a component may connect as a domain; this selects the error while it is disconnected
 * @param services handles the stanzas that the server answers itself
 * @param hooks the routing hooks of the features
 */
public record RouterParts(
        Cluster cluster,
        LocalDomains domains,
        Endpoints endpoints,
        Predicate<String> isComponent,
        LocalServices services,
        RouteHooks hooks,
        SessionLimits limits,
        PeerPriorities priorities,
        SessionMemory memory,
        MeterRegistry registry) {}
