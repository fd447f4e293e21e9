package org.trestle.feature.muc.moderation;

import org.trestle.feature.muc.MucFeature;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * Moderated Message Retraction (XEP-0425), including the protocol of version 0.2, which is the only one that some
 * clients support.
 */
public final class ModerationFeature implements Feature {

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public ModerationFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0425", "Moderated Message Retraction", "0.3.0");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(new ModerationHandler(context.services().timers()));
    }
}
