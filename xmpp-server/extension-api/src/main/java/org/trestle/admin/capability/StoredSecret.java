package org.trestle.admin.capability;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.shell.ConsoleException;

/**
 * A kind of secret in replicated tables, which the holder of a member's disk can read or attack offline. Declare it with
 * {@link Capability.Builder#secret}.
 *
 * @param advice the effect of the replacement, or what the operator must do if there is none
 * @param holdsSecret selects the rows that have such a secret
 * @param replacement null if somebody outside the cluster must take part
 */
public record StoredSecret(
        String name,
        List<String> tables,
        String advice,
        Predicate<Row> holdsSecret,
        @Nullable Replacement replacement) {
    /** Makes all present secrets of one kind useless. It may block, and can be repeated. */
    @FunctionalInterface
    public interface Replacement {
        void run(NodeContext node) throws ConsoleException;
    }

    /** Declares a secret in every row of these tables, which only the operator can replace. */
    public static StoredSecret of(String name, String advice, String... tables) {
        return new StoredSecret(name, List.of(tables), advice, row -> true, null);
    }

    public StoredSecret inRows(Predicate<Row> condition) {
        return new StoredSecret(name, tables, advice, condition, replacement);
    }

    public StoredSecret replacedBy(Replacement action) {
        return new StoredSecret(name, tables, advice, holdsSecret, action);
    }

    /** Returns whether the cluster has such a secret now. May scan the tables. */
    public boolean isPresent(Tables state) {
        return tables.stream().anyMatch(table -> state.rows(table).stream().anyMatch(holdsSecret));
    }
}
