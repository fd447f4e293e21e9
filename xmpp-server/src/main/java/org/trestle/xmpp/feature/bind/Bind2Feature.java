package org.trestle.xmpp.feature.bind;

import java.util.List;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureInfo;

/**
 * Tells a client that binds with XEP-0386 where its archive ends, and discards the offline messages that it will read from
 * there. It is installed after carbons, so that every later message reaches the session directly.
 */
public final class Bind2Feature implements Feature {
    @Override
    public FeatureInfo info() {
        return new FeatureInfo("XEP-0386", "Bind 2", "1.1.0");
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
