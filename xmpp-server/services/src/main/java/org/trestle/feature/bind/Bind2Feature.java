package org.trestle.feature.bind;

import java.util.List;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * Prepares the session of a client that binds with XEP-0386: tells the client the newest message in its archive, and
 * deletes the offline messages that are also in the archive. This feature must be installed after carbons, so that
 * carbons are already enabled and the session receives every newer message directly.
 */
public final class Bind2Feature implements Feature {
    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0386", "Bind 2", "1.1.0");
    }

    @Override
    public void install(FeatureContext context) {
        // An unreadable archive does not prevent the login. The client then receives its offline messages as usual.
        context.inlineBind(
                null,
                (session, request) -> context.storedMessages()
                        .startArchiveSync(session.address().bareJid())
                        .handle((metadata, failure) -> metadata == null ? List.of() : List.of(metadata)));
    }
}
