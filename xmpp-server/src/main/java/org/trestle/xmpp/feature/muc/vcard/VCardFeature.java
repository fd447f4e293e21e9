package org.trestle.xmpp.feature.muc.vcard;

import java.util.List;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureInfo;
import org.trestle.xmpp.feature.muc.MucFeature;

/**
 * MUC Avatars (XEP-0486). XEP-0054 is supported for rooms but not for accounts. Of XEP-0153, only the hash is
 * supported; the room sends no presence.
 */
public final class VCardFeature implements Feature {

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public VCardFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public FeatureInfo info() {
        return new FeatureInfo("XEP-0486", "MUC Avatars", "0.1.0");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(new RoomVCardHandler(context.services().cluster().tables()));
    }

    @Override
    public List<FeatureInfo> implemented() {
        return List.of(
                info(),
                new FeatureInfo("XEP-0054", "vcard-temp", "1.3.0", FeatureInfo.State.PARTIAL, "0.1"),
                new FeatureInfo("XEP-0153", "vCard-Based Avatars", "1.1.1", FeatureInfo.State.PARTIAL, "0.1"));
    }
}
