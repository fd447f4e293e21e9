package org.trestle.auth.callbridge;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The call bridges, and the instances of pools, that get no new calls. A drain lasts until an operator ends it. Stateless and
 * thread-safe.
 */
public record BridgeDrains(Tables tables) {
    /** Stands for a call bridge that is no pool, in place of the name of an instance. */
    public static final String WHOLE_BRIDGE = "";

    private static final String TABLE = "callbridge-drains";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** What happens to the running calls. Rows store these names. */
    public enum Drain {
        /** The host is not drained. */
        NONE,
        KEEPS_CALLS,
        MOVES_CALLS
    }

    private static String keyOf(String name, String instance) {
        return name + ' ' + instance;
    }

    /** @param address the name of a call bridge, or its address in any served domain */
    public Drain of(String address, String instance) {
        Row row = tables.size(TABLE) == 0 ? null : tables.get(TABLE, keyOf(nameAt(address), instance));
        return row == null ? Drain.NONE : decode(row);
    }

    private static Drain decode(Row row) {
        return FORMAT.read(row.value(), in -> Drain.valueOf(in.readUTF()));
    }

    /** Returns the drains by their bridges' names, each followed by a space and the instance. */
    public Map<String, Drain> all() {
        return tables.rows(TABLE).stream().collect(Collectors.toMap(Row::key, BridgeDrains::decode));
    }

    /** Returns the names of the drained instances of the pool at an address, including those that are not connected. */
    public List<String> instancesOf(String address) {
        String prefix = keyOf(nameAt(address), "");
        return tables.rows(TABLE, prefix).stream()
                .map(row -> row.key().substring(prefix.length()))
                .filter(instance -> !instance.equals(WHOLE_BRIDGE))
                .toList();
    }

    private String nameAt(String address) {
        return ComponentAddresses.presumedNameOf(address, name -> GatewayStore.isComponent(tables, name));
    }

    public CompletionStage<?> set(String name, String instance, Drain drain) {
        String key = keyOf(name, instance);
        Change.Builder change = drain == Drain.NONE
                ? Change.of().delete(TABLE, key)
                : Change.of().put(TABLE, key, FORMAT.write(out -> out.writeUTF(drain.name())));
        return tables.commit(change.build());
    }

    Change deletionOf(String name) {
        Change.Builder change = Change.of();
        tables.rows(TABLE, keyOf(name, "")).forEach(row -> change.delete(TABLE, row.key()));
        return change.build();
    }
}
