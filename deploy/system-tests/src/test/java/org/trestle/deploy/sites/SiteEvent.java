package org.trestle.deploy.sites;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The failures that {@link SiteHistoriesIT} applies to {@link TwoSites}. */
enum SiteEvent {
    KILL_LEADER_SITE,
    KILL_OTHER_SITE,
    CUT_LEADER_SITE,
    CUT_OTHER_SITE,
    /** The link between the two sites fails, and both still reach the witness and the users. */
    CUT_LINK,
    KILL_WITNESS,
    CUT_WITNESS;

    /** Parses "all" or a list of names that are separated by commas. */
    static List<SiteEvent> parse(String names) {
        return names.equals("all")
                ? List.of(values())
                : Stream.of(names.split(",", -1))
                        .map(name -> valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_')))
                        .toList();
    }

    /** Returns the site that the event affects, given that of the leader. */
    String site(String leaderSite) {
        return switch (this) {
            case KILL_LEADER_SITE, CUT_LEADER_SITE, CUT_LINK -> leaderSite;
            case KILL_OTHER_SITE, CUT_OTHER_SITE -> TwoSites.otherSite(leaderSite);
            case KILL_WITNESS, CUT_WITNESS -> TwoSites.WITNESS_SITE;
        };
    }

    /** Returns whether processes are killed. Otherwise packets are dropped. */
    boolean kills() {
        return name().startsWith("KILL");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
