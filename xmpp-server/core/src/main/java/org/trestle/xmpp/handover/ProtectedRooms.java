package org.trestle.xmpp.handover;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.cluster.api.ReadSet;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.AddressHome.Protection;
import org.trestle.xmpp.placement.Pools;

/**
 * Lists the rooms whose settings the cluster keeps for a pool. Stateless and thread-safe.
 *
 * @param domains the addresses of the pool
 */
public record ProtectedRooms(Pools pools, List<String> domains) {
    /** A home shows its room's settings only after the call, so the records are read too. */
    public List<Jid> all() {
        return ReadSet.untracked(() -> sorted(Stream.concat(
                recorded(settings -> true),
                pools.homes().all().stream()
                        .filter(each -> each.protection() != Protection.NONE
                                && domains.contains(each.address().domain()))
                        .map(AddressHome::address))));
    }

    /** Returns the rooms of an instance whose records do not suffice to create them on another one. */
    public List<Jid> dependingOn(String instance) {
        return ReadSet.untracked(() -> sorted(recorded(
                settings -> settings.keeperName.equals(instance) && (settings.hasGaps || !settings.isCreationSeen))));
    }

    private Stream<Jid> recorded(Predicate<CallSettings> matches) {
        return domains.stream()
                .filter(pools::isPool)
                .flatMap(domain ->
                        CallRecordStore.readWithIdleRooms(pools.cluster().tables(), domain).stream())
                .filter(each -> each.settings().isProtected() && matches.test(each.settings()))
                .map(each -> each.call);
    }

    private static List<Jid> sorted(Stream<Jid> rooms) {
        return rooms.distinct().sorted(Comparator.comparing(Jid::toString)).toList();
    }
}
