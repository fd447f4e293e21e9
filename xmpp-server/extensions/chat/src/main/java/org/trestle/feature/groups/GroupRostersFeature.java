package org.trestle.feature.groups;

import java.util.List;
import org.trestle.feature.roster.RosterFeature;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Makes the members of each group with a shared roster each other's contacts. */
record GroupRostersFeature(RosterFeature rosters) implements Feature {
    @Override
    public ImplementedSpecification info() {
        return rosters.info();
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        SharedGroupIndex index =
                new SharedGroupIndex(context.services().cluster().tables());
        index.watch(rosters.share(index)).forEach(context::untilClosed);
    }
}
