package org.trestle.feature.hostmeta;

import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Declares XEP-0156. {@link HostMeta} builds the documents, and the HTTP port serves them. */
public final class HostMetaFeature implements Feature {
    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0156", "Discovering Alternative XMPP Connection Methods", "1.4.0");
    }

    @Override
    public void install(FeatureContext context) {
        // This feature has no handlers on XMPP streams.
    }
}
