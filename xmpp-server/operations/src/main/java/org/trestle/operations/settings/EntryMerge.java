package org.trestle.operations.settings;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingAccess;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Action;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.operations.backup.RestoredAccess;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Decides what one entry should become, from three sources at one moment: the file, the cluster, and the {@link AppliedEntry}.
 *
 * <ul>
 *   <li>Access that was applied and that the cluster has lost is a lockout. It is left out, as in a rollback.
 *   <li>A statement that was applied and that the file has lost is removed if the run prunes.
 * </ul>
 */
final class EntryMerge<T> {
    private static final String ACCOUNTS = "accounts";

    private final Reconciler file;
    private final ApplyOptions options;
    private final SectionReconciler<T> owner;
    private final SettingsSection<T> section;
    private final SettingAccess<T> access;
    private final DeclaredEntry declared;
    private final @Nullable T stored;
    private final AppliedEntry applied;
    private final Set<Statement> inFile;
    private final Set<Statement> inCluster;

    private final DeclaredEntry target;
    private final Set<Statement> pruned = new HashSet<>();
    private final Set<String> revokedSecrets = new HashSet<>();
    private final List<String> lockouts = new ArrayList<>();

    EntryMerge(
            Reconciler file,
            SectionReconciler<T> owner,
            DeclaredEntry declared,
            @Nullable T stored,
            AppliedEntry recorded) {
        this.file = file;
        this.options = file.options();
        this.owner = owner;
        this.section = owner.section();
        this.access = section.access();
        this.declared = declared;
        this.stored = stored;
        this.applied =
                stored == null || section.instanceOf(stored).equals(recorded.instance()) ? recorded : AppliedEntry.NONE;
        this.inFile =
                declared.isInFile() ? statements(field -> declared.values().get(field.name())) : Set.of();
        this.inCluster = stored == null ? Set.of() : statements(field -> field.valueIn(stored));
        this.target = declared.copy();
        if (declared.isInFile() && staysDeleted()) {
            addLockout(path(Statement.EXISTENCE), holder());
        } else {
            declared.values().keySet().forEach(name -> omitLockouts(field(name)));
            inCluster.stream().filter(this::isPruned).forEach(this::prune);
        }
    }

    private Field<T> field(String name) {
        return Objects.requireNonNull(section.fields().get(name), name);
    }

    private boolean hasItems(String field) {
        return owner.has(Action.ADD_ITEMS, field);
    }

    private Set<Statement> statements(OutputFields.Getter<Field<T>, List<String>> values) {
        Set<Statement> statements = new LinkedHashSet<>(List.of(Statement.EXISTENCE));
        for (Field<T> field : section.fields().values()) {
            List<String> closed = access.closedValue(field.name());
            List<String> value =
                    closed != null || owner.has(Action.REMOVE_ITEMS, field.name()) ? values.of(field) : null;
            if (value != null && !value.equals(closed)) {
                value.forEach(item -> statements.add(statement(field, item)));
            }
        }
        return statements;
    }

    private Statement statement(Field<T> field, String item) {
        return new Statement(field.name(), field.type().identityOf(item));
    }

    private String path(Statement statement) {
        return statement.equals(Statement.EXISTENCE)
                ? SettingsFileWriter.path(section, declared.name())
                : SettingsFileWriter.path(section, declared.name(), statement.field()) + ": " + statement.value();
    }

    /** Compares the cluster with what the entry should become. */
    EntryComparison<T> comparison() {
        return new EntryComparison<>(file, owner, target, stored, pruned);
    }

    // Lockouts.

    /** Returns the name with which an operator lifts the lockouts of this entry. */
    private String holder() {
        return declared.name().isEmpty() ? section.name() : declared.name();
    }

    /** Returns whether the entry is a login that somebody has deleted since it was applied. */
    boolean staysDeleted() {
        return stored == null
                && access.hasLogins()
                && applied.has(Statement.EXISTENCE)
                && !options.restored().includes(holder());
    }

    private boolean isBarred() {
        return stored == null ? staysDeleted() : access.isDisabled(stored);
    }

    private void omitLockouts(Field<T> field) {
        List<String> wanted = declared.values().getOrDefault(field.name(), List.of());
        if (field.type().is(Trait.CREDENTIAL)) {
            if (isRevokedSecret(field) && !options.restored().includes(holder())) {
                revokedSecrets.add(field.name());
                target.values().remove(field.name());
                target.unread().put(field.name(), "the file's value has been replaced in the cluster");
                addLockout(SettingsFileWriter.path(section, declared.name(), field.name()), holder());
            }
            return;
        }
        boolean membership = ACCOUNTS.equals(field.type().target());
        if (!membership && !access.hasLogins()) {
            return;
        }
        List<String> allowed = new ArrayList<>();
        for (String item : wanted) {
            Statement statement = statement(field, item);
            String holder = membership ? item : holder();
            if (inFile.contains(statement)
                    && !inCluster.contains(statement)
                    && !options.restored().includes(holder)
                    && (wasTakenAway(statement)
                            || (membership ? file.section(ACCOUNTS).merge(item).isBarred() : isBarred()))) {
                addLockout(path(statement), holder);
            } else {
                allowed.add(item);
            }
        }
        if (hasItems(field.name())) {
            target.values().put(field.name(), allowed);
        } else if (!allowed.equals(wanted)) {
            target.values().remove(field.name());
        }
    }

    private boolean wasTakenAway(Statement statement) {
        if (stored == null || !applied.has(statement)) {
            return false;
        }
        if (!hasItems(statement.field())) {
            return field(statement.field()).valueIn(stored).equals(access.closedValue(statement.field()));
        }
        // Lists are declared from the highest rank down, so an item that has moved to an earlier list was promoted.
        return section.fields().keySet().stream()
                .takeWhile(name -> !name.equals(statement.field()))
                .noneMatch(name -> inCluster.contains(new Statement(name, statement.value())));
    }

    private boolean isRevokedSecret(Field<T> field) {
        // Even an old secret is better than none.
        if (stored == null || access.versionOf(field, stored).isEmpty()) {
            return false;
        }
        SecretHistory history = history(field, stored, false);
        boolean undecided = history.isEmpty() || (secret(field).isEmpty() && !history.fromFile());
        return ((undecided && access.mayBeReplaced(stored))
                        || (!history.revoked().isEmpty() && history.revoked().contains(hash(history, field))))
                && !clusterHasSecret(field);
    }

    private SecretHistory history(Field<T> field, T present, boolean byApply) {
        SecretHistory known = applied.secrets().get(field.name());
        return (known == null ? SecretHistory.empty(file.node().random().nextLong()) : known)
                .observe(access.versionOf(field, present), byApply);
    }

    private String secret(Field<T> field) {
        return String.join("", declared.values().getOrDefault(field.name(), List.of()));
    }

    private long hash(SecretHistory history, Field<T> field) {
        return history.hash(field.type().identityOf(secret(field)), !access.isReadable(field.name()));
    }

    private boolean clusterHasSecret(Field<T> field) {
        try {
            return new EntryComparison<>(file, owner, declared, stored, Set.of()).isEqual(field);
        } catch (ConsoleException invalid) {
            throw new IllegalStateException("the secret was checked when it was read", invalid);
        }
    }

    private void addLockout(String setting, String holder) {
        lockouts.add(setting + " (" + RestoredAccess.OPTION + " " + holder + ")");
    }

    boolean isRevoked(String secretField) {
        return revokedSecrets.contains(secretField);
    }

    List<String> lockouts() {
        return lockouts;
    }

    // Pruning.

    private boolean isManaged(Statement statement) {
        return applied.isManagedBy(options.manager(), statement);
    }

    /** Returns whether the file lacks an item, or gives no value for a field that would then be closed. */
    private boolean isOmitted(Statement statement) {
        String field = statement.field();
        return !statement.equals(Statement.EXISTENCE)
                && !inFile.contains(statement)
                && !access.isKeptIfOmitted(field)
                && (hasItems(field) || !declared.values().containsKey(field));
    }

    private boolean isPruned(Statement statement) {
        return isOmitted(statement)
                && ((options.pruneManaged() && isManaged(statement))
                        || (owner.prunes()
                                && !section.sparesItems()
                                && (isManaged(statement) || states(access.prunedBy(statement.field())))));
    }

    /** A secret that the cluster has replaced does not count, because the file is then out of date. */
    private boolean states(String field) {
        return declared.values().containsKey(field) && !revokedSecrets.contains(field);
    }

    private boolean isLastItem(Statement statement) {
        return target.values().getOrDefault(statement.field(), List.of()).isEmpty()
                && inCluster.stream()
                        .noneMatch(other -> other.field().equals(statement.field())
                                && !other.equals(statement)
                                && !pruned.contains(other));
    }

    private void prune(Statement statement) {
        if (access.isNeverEmpty(statement.field()) && isLastItem(statement)) {
            return;
        }
        pruned.add(statement);
        target.values()
                .putIfAbsent(
                        statement.field(),
                        Objects.requireNonNullElse(access.closedValue(statement.field()), List.of()));
    }

    /** Returns whether the run deletes the whole entry. */
    boolean isRemoved() {
        return stored != null
                && section.has(Action.REMOVE)
                && !owner.declares(declared.name())
                && ((options.pruneManaged() && isManaged(Statement.EXISTENCE))
                        || (owner.prunes() && !section.spares(stored)));
    }

    /** Returns the access that stays although the file lacks it: all that the file has managed, and all of a login. */
    List<String> remainingAccess() {
        if (stored == null || isRemoved() || access.isDisabled(stored)) {
            return List.of();
        }
        List<String> remaining = new ArrayList<>();
        // An account belongs to its user, unless the file has given it a password.
        boolean open = section.has(Action.REMOVE)
                ? access.hasLogins() || isManaged(Statement.EXISTENCE)
                : access.hasLogins() && !applied.secrets().isEmpty();
        if (open && !owner.declares(declared.name())) {
            remaining.add(path(Statement.EXISTENCE));
        }
        inCluster.stream()
                .filter(each -> isOmitted(each) && !pruned.contains(each) && (access.hasLogins() || isManaged(each)))
                .forEach(each -> remaining.add(path(each)));
        return remaining;
    }

    // The record.

    /**
     * Returns what to remember about this entry for the next application of the settings file.
     *
     * @param before the entry before a command of this run, whose changes are no revocations; or null
     */
    AppliedEntry record(@Nullable EntryMerge<T> before) {
        if (stored == null) {
            boolean forgotten = !declared.isInFile() && owner.isCovered() && isManaged(Statement.EXISTENCE);
            return before != null || forgotten || !access.hasLogins() ? AppliedEntry.NONE : applied;
        }
        Map<Long, String> managers = managers(before);
        return managers.isEmpty()
                ? AppliedEntry.NONE
                : new AppliedEntry(declared.name(), section.instanceOf(stored), managers, secrets(stored, before));
    }

    private Map<Long, String> managers(@Nullable EntryMerge<T> before) {
        Map<Long, String> managers =
                new HashMap<>(before != null && before.stored == null ? Map.of() : applied.managers());
        if (before != null) {
            before.inCluster.stream()
                    .filter(each -> !inCluster.contains(each))
                    .forEach(each -> managers.remove(each.hash()));
        }
        if (owner.isCovered()) {
            Set<Long> known = Stream.concat(inFile.stream(), inCluster.stream())
                    .map(Statement::hash)
                    .collect(Collectors.toSet());
            managers.entrySet()
                    .removeIf(each -> each.getValue().equals(options.manager()) && !known.contains(each.getKey()));
        }
        for (Statement statement : inFile) {
            if (inCluster.contains(statement)) {
                managers.merge(statement.hash(), options.manager(), (other, own) -> options.deletes() ? own : other);
            }
        }
        return managers;
    }

    private Map<String, SecretHistory> secrets(T present, @Nullable EntryMerge<T> before) {
        Map<String, SecretHistory> secrets = new HashMap<>(applied.secrets());
        for (String name : declared.values().keySet()) {
            Field<T> field = field(name);
            if (field.type().is(Trait.CREDENTIAL)) {
                SecretHistory history = history(field, present, false);
                if (!history.fromFile() && clusterHasSecret(field)) {
                    history = history(field, present, before != null);
                    history = history.withApplied(hash(history, field));
                } else if (revokedSecrets.contains(name)) {
                    history = history.withRevoked(hash(history, field));
                }
                secrets.put(name, history);
            }
        }
        return secrets;
    }
}
