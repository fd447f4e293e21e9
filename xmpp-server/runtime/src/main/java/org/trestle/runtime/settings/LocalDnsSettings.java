package org.trestle.runtime.settings;

import com.typesafe.config.Config;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The DNS resolver settings made on this node with console commands.
 *
 * @param zones the forward zones
 * @param records the local records that override DNS, each as a line of a zone file
 */
public record LocalDnsSettings(List<Zone> zones, List<String> records) {

    /** The default state, in which the host's resolver configuration applies. */
    public static final LocalDnsSettings SYSTEM_DEFAULT = new LocalDnsSettings(List.of(), List.of());

    /**
     * A forward zone: one server for all names in a domain.
     *
     * @param domain the domain with a trailing dot; a single dot matches every domain
     * @param server the server's address, with a port unless it is 53
     */
    public record Zone(String domain, String server) {}

    public LocalDnsSettings {
        zones = List.copyOf(zones);
        records = List.copyOf(records);
    }

    public LocalDnsSettings with(Zone zone) {
        return zones.contains(zone) ? this : new LocalDnsSettings(append(zones, zone), records);
    }

    public LocalDnsSettings without(Zone zone) {
        return new LocalDnsSettings(
                zones.stream().filter(each -> !each.equals(zone)).toList(), records);
    }

    public LocalDnsSettings with(String line) {
        return records.contains(line) ? this : new LocalDnsSettings(zones, append(records, line));
    }

    public LocalDnsSettings without(String line) {
        return new LocalDnsSettings(
                zones, records.stream().filter(each -> !each.equals(line)).toList());
    }

    private static <T> List<T> append(List<T> all, T one) {
        return Stream.concat(all.stream(), Stream.of(one)).toList();
    }

    static LocalDnsSettings read(Config config) {
        List<Zone> zones = new ArrayList<>();
        for (Config zone : config.getConfigList("zones")) {
            zones.add(new Zone(zone.getString("domain"), zone.getString("server")));
        }
        return new LocalDnsSettings(zones, config.getStringList("records"));
    }

    Map<String, Object> values() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put(
                "zones",
                zones.stream()
                        .map(zone -> Map.of("domain", zone.domain(), "server", zone.server()))
                        .toList());
        values.put("records", records);
        return values;
    }
}
