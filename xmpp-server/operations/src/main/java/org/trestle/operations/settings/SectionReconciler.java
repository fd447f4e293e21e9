package org.trestle.operations.settings;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Action;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.admin.capability.SettingsSection.Shape;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.operations.settings.SettingsFileReader.DeclaredSection;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Lazy;
import org.trestle.runtime.shell.ConsoleException;

/** Checks one section of a settings file against the cluster, and runs the commands that make them equal. */
final class SectionReconciler<T> {
    /** A merge needs kilobytes, so those of a large section are computed again. */
    private static final int MAX_CACHED_MERGES = 5_000;

    private final Reconciler file;
    private final SettingsSection<T> section;

    /** Resolving the rules builds their commands, which a section that the file does not affect never needs. */
    private final Lazy<List<CommandTemplate>> templates;

    private final Lazy<Map<Action, Set<String>>> fieldsByAction;

    /** Null if the file omits the section, which {@code --prune} then leaves alone. */
    private final @Nullable DeclaredSection declared;

    private final Map<String, DeclaredEntry> entries;
    private final Set<String> implied = new HashSet<>();
    private final Map<List<String>, Boolean> comparedHashes = new HashMap<>();
    private @Nullable View<T> view;
    private Map<String, EntryMerge<T>> merges = new HashMap<>();

    SectionReconciler(
            Reconciler file,
            SettingsSection<T> section,
            CommandDispatcher commands,
            @Nullable DeclaredSection declared) {
        this.file = file;
        this.section = section;
        this.templates = new Lazy<>(() -> CommandTemplate.of(section, commands));
        this.fieldsByAction = new Lazy<>(() -> templates.get().stream()
                .collect(Collectors.groupingBy(
                        CommandTemplate::action,
                        Collectors.flatMapping(template -> template.fields().stream(), Collectors.toSet()))));
        this.declared = declared;
        this.entries = declared == null ? Map.of() : declared.entries();
    }

    SettingsSection<T> section() {
        return section;
    }

    boolean has(Action action, String field) {
        return fieldsByAction.get().getOrDefault(action, Set.of()).contains(field);
    }

    /** Discards what has been read from the cluster. */
    void refresh() {
        view = null;
        merges = new HashMap<>();
    }

    private View<T> view() {
        if (view == null) {
            view = section.read(file.node());
        }
        return view;
    }

    private String key(String name) {
        return section.keyType().identityOf(name);
    }

    private AppliedEntry recorded(String name) {
        return AppliedEntry.find(file.node().cluster().tables(), section.name(), key(name));
    }

    EntryMerge<T> merge(String name) {
        if (merges.size() > MAX_CACHED_MERGES) {
            merges = new HashMap<>();
        }
        return merges.computeIfAbsent(
                key(name),
                key -> new EntryMerge<>(
                        file,
                        this,
                        entries.getOrDefault(key, DeclaredEntry.omitted(name)),
                        view().finder().of(name),
                        recorded(name)));
    }

    EntryComparison<T> compare(String name) {
        return merge(name).comparison();
    }

    /** Runs a field's matcher. Hashing a password is slow, so that result lasts until the stored one changes. */
    boolean matches(Field<T> field, T stored, String wanted) throws ConsoleException {
        SettingsSection.Matcher<T> matcher = Objects.requireNonNull(field.matcher());
        if (section.access().isReadable(field.name())) {
            return matcher.matches(stored, wanted);
        }
        List<String> key = List.of(section.access().versionOf(field, stored), wanted);
        Boolean equal = comparedHashes.get(key);
        if (equal == null) {
            equal = matcher.matches(stored, wanted);
            comparedHashes.put(key, equal);
        }
        return equal;
    }

    boolean declares(String name) {
        return entries.containsKey(key(name)) || implied.contains(key(name));
    }

    List<String> declaredNames() {
        return List.copyOf(entries.keySet());
    }

    boolean exists(String name) {
        return declares(name)
                || (view().finder().of(name) != null && !merge(name).isRemoved());
    }

    /** Returns whether {@code --prune} applies to this section. */
    boolean prunes() {
        return declared != null && file.options().prune();
    }

    /** Returns whether an omission from this section means something, which it does not in a file about other sections. */
    boolean isCovered() {
        return declared != null || file.options().pruneManaged();
    }

    /** Returns the names of the file's entries, followed by those of the other entries in which it manages something. */
    private List<String> managedNames() {
        return Stream.concat(
                        entries.values().stream().map(DeclaredEntry::name),
                        AppliedEntry.list(file.node().cluster().tables(), section.name()).stream()
                                .filter(each -> each.managers()
                                        .containsValue(file.options().manager()))
                                .map(AppliedEntry::name)
                                .filter(name -> !declares(name)))
                .toList();
    }

    /** Returns whether an entry is created or changed, if it differs. */
    private boolean isWritten(String name) {
        EntryMerge<T> merge = merge(name);
        return entries.containsKey(key(name))
                ? !merge.staysDeleted()
                : merge.comparison().stored() != null && !merge.isRemoved();
    }

    private List<String> removedNames() {
        return isCovered() && file.options().deletes() && section.has(Action.REMOVE)
                ? surplus().stream().filter(name -> merge(name).isRemoved()).toList()
                : List.of();
    }

    List<String> remainingNames() {
        return Stream.concat(entries.keySet().stream(), surplus().stream())
                .filter(this::isWritten)
                .toList();
    }

    private List<String> surplus() {
        return view().names().get().stream()
                .filter(name -> !declares(name))
                .sorted()
                .toList();
    }

    /** Tells the other sections which of their entries the remaining entries of this one bring with them. */
    void announceImplied() {
        section.implied().forEach((other, names) -> {
            SectionReconciler<?> target = file.section(other);
            remainingNames().stream()
                    .flatMap(name -> names.apply(compare(name)).stream())
                    .forEach(name -> target.implied.add(target.key(name)));
        });
    }

    void check(Mistakes mistakes) throws ConsoleException, IOException {
        Map<List<String>, Integer> uniqueValues = new HashMap<>();
        for (String name : removedNames()) {
            mistakes.check(
                    line(),
                    () -> SettingsFileWriter.path(section, name),
                    () -> section.removalCheck().check(compare(name)));
        }
        for (String name : managedNames()) {
            file.requireConnected();
            if (!isWritten(name)) {
                continue;
            }
            EntryComparison<T> comparison = compare(name);
            DeclaredEntry entry = comparison.entry();
            if (!entry.isInFile()) {
                continue;
            }
            SettingChange change = comparison.change();
            Set<String> differing = change == null ? Set.of() : change.fields().keySet();
            Supplier<String> path = () -> SettingsFileWriter.path(section, entry.name());
            int before = mistakes.count();
            if (change != null) {
                mistakes.check(entry.line(), path, () -> requireTargets(section.keyType(), List.of(entry.name())));
            }
            for (Field<T> field : section.fields().values()) {
                int line = entry.lineOf(field.name());
                mistakes.check(line, () -> SettingsFileWriter.path(section, entry.name(), field.name()), () -> {
                    checkField(entry, comparison, field, differing);
                    String value = field.type().is(Trait.UNIQUE) ? comparison.text(field.name()) : "";
                    Integer other =
                            value.isEmpty() ? null : uniqueValues.putIfAbsent(List.of(field.name(), value), line);
                    if (other != null) {
                        throw new ConsoleException("line " + other + " has the same value");
                    }
                });
            }
            if (change != null && mistakes.count() == before) {
                for (SettingsSection.Check<T> check : section.checks()) {
                    mistakes.check(entry.line(), path, () -> check.check(comparison));
                }
            }
        }
    }

    private int line() {
        return declared == null ? 0 : declared.line();
    }

    private void checkField(DeclaredEntry entry, EntryComparison<T> comparison, Field<T> field, Set<String> differing)
            throws ConsoleException {
        String name = field.name();
        String objection = entry.objections().get(name);
        if (objection != null && differing.contains(name)) {
            throw new ConsoleException(objection);
        }
        String unread = entry.unread().get(name);
        if (unread != null
                && !merge(entry.name()).isRevoked(name)
                && comparison.text(name).isEmpty()) {
            throw new ConsoleException("the cluster does not have it yet, and " + unread);
        }
        if (comparison.stored() == null
                && field.type().is(Trait.REQUIRED)
                && !entry.values().containsKey(name)) {
            throw new ConsoleException("a new entry needs this field");
        }
        if (comparison.isWithheld(name)
                && templates.get().stream()
                        .anyMatch(template -> template.fields().contains(name)
                                && comparison.calls(template, differing)
                                && EntryComparison.passes(template, name, differing))) {
            throw new ConsoleException(
                    "a change of this entry needs this field again" + (unread == null ? "" : ", but " + unread));
        }
        if (comparison.stored() != null
                && differing.contains(name)
                && templates.get().stream()
                        .noneMatch(template -> template.action() != Action.ADD
                                && template.fields().contains(name))) {
            throw new ConsoleException("this field of an existing entry cannot be changed");
        }
        if (differing.contains(name) || file.options().deletes()) {
            requireTargets(field.type(), entry.values().getOrDefault(name, List.of()));
        }
    }

    private void requireTargets(SettingType type, List<String> names) throws ConsoleException {
        String target = type.target();
        if (target == null || type.is(Trait.MAY_BE_UNKNOWN)) {
            return;
        }
        List<String> unknown = names.stream()
                .filter(name -> !file.section(target).exists(name))
                .toList();
        if (!unknown.isEmpty()) {
            throw new ConsoleException(
                    "add " + String.join(", ", unknown) + " to the section " + target + ", or correct the name");
        }
    }

    List<SettingChange> changes() throws ConsoleException {
        List<SettingChange> changes = new ArrayList<>();
        for (String name : managedNames()) {
            file.requireConnected();
            Stream.ofNullable(isWritten(name) ? compare(name).change() : null).forEach(changes::add);
        }
        removedNames().forEach(name -> changes.add(removal(name)));
        return changes;
    }

    private SettingChange removal(String name) {
        return new SettingChange(SettingChange.Kind.REMOVE, SettingsFileWriter.path(section, name), Map.of());
    }

    /** Returns the entries and items that stay in the cluster although this section of the file lacks them. */
    List<String> kept() throws ConsoleException {
        List<String> kept = new ArrayList<>();
        if (declared != null && (section.shape() == Shape.NAMED || section.has(Action.PUT))) {
            surplus().stream()
                    .filter(name -> !merge(name).isRemoved())
                    .forEach(name -> kept.add(SettingsFileWriter.path(section, name)));
        }
        for (DeclaredEntry entry : entries.values()) {
            for (String field : entry.values().keySet()) {
                if (has(Action.ADD_ITEMS, field)) {
                    compare(entry.name())
                            .surplusItems(field, false)
                            .forEach(item ->
                                    kept.add(SettingsFileWriter.path(section, entry.name(), field) + ": " + item));
                }
            }
        }
        return kept;
    }

    /** Returns the optional references that could not be read, each with the reason. */
    List<String> notCompared() {
        return entries.values().stream()
                .flatMap(entry -> entry.unread().entrySet().stream()
                        .map(field -> SettingsFileWriter.path(section, entry.name(), field.getKey()) + ": "
                                + field.getValue()))
                .toList();
    }

    /** Returns the secrets whose files are ambiguous, each with the reason. A file that passes the check changes none of them. */
    List<String> ambiguousSecrets() {
        return entries.values().stream()
                .flatMap(entry -> entry.objections().entrySet().stream()
                        .map(field -> SettingsFileWriter.path(section, entry.name(), field.getKey()) + ": "
                                + field.getValue()))
                .toList();
    }

    List<String> lockouts() {
        return entries.keySet().stream()
                .flatMap(name -> merge(name).lockouts().stream())
                .toList();
    }

    List<String> remainingAccess() {
        List<String> unmanaged = isCovered() && section.access().hasLogins() ? surplus() : List.of();
        return Stream.concat(managedNames().stream(), unmanaged.stream())
                .flatMap(name -> merge(name).remainingAccess().stream())
                .distinct()
                .toList();
    }

    /** Returns the writes that bring the records of this section up to date. */
    List<Change.Op> recordUpdates() {
        return managedNames().stream()
                .flatMap(name -> recordUpdate(name, null).stream())
                .toList();
    }

    private List<Change.Op> recordUpdate(String name, @Nullable EntryMerge<T> before) {
        AppliedEntry next = merge(name).record(before);
        return next.equals(recorded(name)) ? List.of() : List.of(next.toWrite(section.name(), key(name)));
    }

    void apply() throws ConsoleException, IOException {
        for (String name : managedNames()) {
            file.requireConnected();
            SettingChange change = isWritten(name) ? compare(name).change() : null;
            if (change != null) {
                apply(compare(name).entry(), change);
            }
        }
    }

    private void apply(DeclaredEntry entry, SettingChange planned) throws ConsoleException, IOException {
        SettingChange rest = planned;
        for (CommandTemplate template : templates.get()) {
            EntryComparison<T> comparison = compare(entry.name());
            Set<String> differing = rest.fields().keySet();
            if (comparison.calls(template, differing)) {
                int line = comparison.stored() == null
                        ? entry.line()
                        : differing.stream()
                                .filter(template.fields()::contains)
                                .mapToInt(entry::lineOf)
                                .min()
                                .orElse(entry.line());
                EntryMerge<T> before = merge(entry.name());
                for (Map<String, List<String>> arguments : calls(template, comparison, differing)) {
                    file.run(template.command(), template.call(section, arguments), planned, line);
                }
                file.record(recordUpdate(entry.name(), before));
                rest = compare(entry.name()).change();
                if (rest == null) {
                    return;
                }
            }
        }
        throw file.failure(
                ErrorCategory.CONFLICT,
                entry.line(),
                rest,
                "the cluster still differs after the commands have run " + rest.fields()
                        + "; write the values as \"settings export\" shows them");
    }

    private List<Map<String, List<String>>> calls(
            CommandTemplate template, EntryComparison<T> comparison, Set<String> differing) throws ConsoleException {
        Map<String, List<String>> arguments = comparison.arguments(template, differing);
        if (template.action() != Action.ADD_ITEMS && template.action() != Action.REMOVE_ITEMS) {
            return List.of(arguments);
        }
        String field = template.fields().iterator().next();
        List<String> items = template.action() == Action.ADD_ITEMS
                ? comparison.missingItems(field)
                : comparison.identities(field, comparison.surplusItems(field, true));
        List<Map<String, List<String>>> calls = new ArrayList<>();
        for (List<String> batch : Lists.partition(items, template.maxItems())) {
            arguments.put(field, batch);
            calls.add(Map.copyOf(arguments));
        }
        return calls;
    }

    void prune() throws ConsoleException, IOException {
        for (String name : removedNames()) {
            file.requireConnected();
            EntryMerge<T> before = merge(name);
            for (CommandTemplate template : templates.get()) {
                EntryComparison<T> comparison = compare(name);
                if (template.action() == Action.REMOVE && comparison.stored() != null) {
                    file.run(
                            template.command(),
                            template.call(section, comparison.arguments(template, Set.of())),
                            removal(name),
                            line());
                }
            }
            file.record(recordUpdate(name, before));
        }
    }
}
