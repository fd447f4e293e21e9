package org.trestle.xmpp.feature.muc.moderation;

import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureInfo;
import org.trestle.xmpp.feature.muc.MucFeature;

/** XEP-0425, also in the words of its version 0.2, which are all that some clients know. */
public final class ModerationFeature implements Feature {

    private final MucFeature muc;

    /** {@code muc} is installed before. */
    public ModerationFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public FeatureInfo info() {
        return new FeatureInfo("XEP-0425", "Moderated Message Retraction", "0.3.0");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(new Moderations(context.site().timers()));
    }
}
