package org.trestle.operations.sites;

import java.util.ArrayList;
import java.util.List;
import org.trestle.base.text.Plurals;

/**
 * The answer to "what happens if this site fails?". The commands, the doctor, the alarms and the dashboard all show it.
 *
 * @param withoutRemoteStandby the site's running nodes whose sessions have no replica in another site
 * @param filesOnlyHere the number of uploaded files that have no copy in another site
 */
record SiteFailure(
        Site site, List<String> withoutRemoteStandby, long filesOnlyHere, Spread relays, Spread edges, Spread bridges) {

    /**
     * How the instances of one service are divided between a site and the rest. One without a label counts as elsewhere.
     *
     * @param name the service in the plural, as operators read it
     * @param left the instances elsewhere that are up
     */
    record Spread(String name, long here, long elsewhere, long left) {
        /** One relay, edge or call bridge. */
        record Instance(String site, boolean up) {}

        static Spread of(String name, String site, List<Instance> instances) {
            List<Instance> elsewhere = instances.stream()
                    .filter(instance -> !instance.site().equals(site))
                    .toList();
            return new Spread(
                    name,
                    instances.size() - elsewhere.size(),
                    elsewhere.size(),
                    elsewhere.stream().filter(Instance::up).count());
        }

        /** Returns whether the site's failure would now leave none. */
        boolean isLost() {
            return here > 0 && left == 0;
        }

        /** Returns whether the site has all instances, so that the layout is at fault and not an outage elsewhere. */
        boolean isOnlyHere() {
            return here > 0 && elsewhere == 0;
        }
    }

    /**
     * What the failure does to one part of the service.
     *
     * @param survives whether users keep that part
     */
    record Effect(String subject, boolean survives, String description) {}

    List<Spread> services() {
        return List.of(relays, edges, bridges);
    }

    /** Returns the effects. A site that has only witnesses affects only the quorum, and unused services are left out. */
    List<Effect> effects() {
        List<Effect> effects = new ArrayList<>();
        effects.add(new Effect(
                "quorum",
                site.outcome() == Site.Outcome.CONTINUES,
                site.votersLeft() + " of " + site.voters() + " voters left, " + site.quorum() + " needed"));
        if (site.hasServers()) {
            effects.add(sessions());
            effects.add(new Effect(
                    "uploads",
                    filesOnlyHere == 0,
                    filesOnlyHere == 0
                            ? "no file is stored only in this site"
                            : Plurals.count(filesOnlyHere, "file has", "files have") + " no copy in another site"));
        }
        for (Spread service : services()) {
            if (service.here() > 0) {
                effects.add(new Effect(
                        service.name(),
                        !service.isLost(),
                        service.isLost()
                                ? "none is left in another site"
                                : service.left() + " of " + (service.here() + service.elsewhere()) + " left"));
            }
        }
        return effects;
    }

    private Effect sessions() {
        if (site.outcome() != Site.Outcome.CONTINUES) {
            return new Effect("sessions", false, "all sessions end");
        }
        return new Effect(
                "sessions",
                withoutRemoteStandby.isEmpty(),
                withoutRemoteStandby.isEmpty()
                        ? "they resume in another site"
                        : "those of " + String.join(", ", withoutRemoteStandby)
                                + " end, because they have no standby in another site");
    }

    boolean survives() {
        return effects().stream().allMatch(Effect::survives);
    }
}
