package org.trestle.feature.roster;

/**
 * The limits of a roster. Each refusal is counted in {@code xmpp.roster.refused} with the tag {@code limit}.
 *
 * @param items the contacts in one roster
 * @param requests the pending inbound subscription requests
 * @param groups the groups of one item
 * @param name the characters in the name of an item or a group
 * @param request the bytes of content in a subscription request; a longer request is delivered and stored without its
 *     content
 * @param bytes the encoded size of one roster
 */
record RosterLimits(int items, int requests, int groups, int name, int request, int bytes) {

    /** The default limits. Two rosters must fit into one log command, which is limited to 512 KiB. */
    static final RosterLimits DEFAULT = new RosterLimits(1_000, 200, 20, 256, 4_096, 240 * 1024);
}
