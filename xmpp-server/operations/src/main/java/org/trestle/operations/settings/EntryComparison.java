package org.trestle.operations.settings;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Action;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.runtime.shell.ConsoleException;

/** An entry of the settings file, compared with the cluster's at one moment. */
final class EntryComparison<T> implements SettingsSection.Draft<T> {
    private final Reconciler file;
    private final SectionReconciler<T> owner;
    private final SettingsSection<T> section;
    private final DeclaredEntry entry;
    private final @Nullable T stored;
    private final Set<Statement> pruned;

    EntryComparison(
            Reconciler file,
            SectionReconciler<T> owner,
            DeclaredEntry entry,
            @Nullable T stored,
            Set<Statement> pruned) {
        this.pruned = pruned;
        this.file = file;
        this.owner = owner;
        this.section = owner.section();
        this.entry = entry;
        this.stored = stored;
    }

    DeclaredEntry entry() {
        return entry;
    }

    private Field<T> field(String name) {
        return Objects.requireNonNull(section.fields().get(name), name);
    }

    private List<String> value(String field) {
        List<String> given = entry.values().get(field);
        return given == null ? field(field).valueIn(stored) : given;
    }

    /** Returns the items of a list that the cluster lacks. */
    List<String> missingItems(String field) throws ConsoleException {
        return without(field, value(field), field(field).valueIn(stored));
    }

    /** Returns the items of a list that the file lacks, and that this run removes or keeps. */
    List<String> surplusItems(String field, boolean removed) throws ConsoleException {
        return without(field, field(field).valueIn(stored), value(field)).stream()
                .filter(item ->
                        pruned.contains(new Statement(field, field(field).type().identityOf(item))) == removed)
                .toList();
    }

    private List<String> without(String field, List<String> items, List<String> others) throws ConsoleException {
        Set<String> known = new HashSet<>(identities(field, others));
        List<String> rest = new ArrayList<>();
        for (String item : items) {
            if (known.add(field(field).type().identity().parse(item))) {
                rest.add(item);
            }
        }
        return rest;
    }

    List<String> identities(String field, List<String> items) throws ConsoleException {
        List<String> identities = new ArrayList<>();
        for (String item : items) {
            identities.add(field(field).type().identity().parse(item));
        }
        return identities;
    }

    /** Returns what applying the entry would change, or null if nothing. */
    @Nullable
    SettingChange change() throws ConsoleException {
        Map<String, String> fields = new LinkedHashMap<>();
        for (String field : entry.values().keySet()) {
            String difference =
                    owner.has(Action.ADD_ITEMS, field) ? itemDifference(field) : valueDifference(field(field));
            if (!difference.isEmpty()) {
                fields.put(field, difference);
            }
        }
        return stored != null && fields.isEmpty()
                ? null
                : new SettingChange(
                        stored == null ? SettingChange.Kind.ADD : SettingChange.Kind.CHANGE,
                        SettingsFileWriter.path(section, name()),
                        fields);
    }

    private String itemDifference(String field) throws ConsoleException {
        SettingType type = field(field).type();
        List<String> added = missingItems(field);
        List<String> removed = surplusItems(field, true);
        return ((added.isEmpty() ? "" : "add " + SettingsFileWriter.value(type, added))
                        + (removed.isEmpty() ? "" : " remove " + SettingsFileWriter.value(type, removed)))
                .strip();
    }

    boolean isEqual(Field<T> field) throws ConsoleException {
        List<String> wanted = value(field.name());
        List<String> present = field.valueIn(stored);
        return (field.matcher() != null && stored != null && !wanted.isEmpty())
                ? owner.matches(field, stored, String.join(",", wanted))
                : identities(field.name(), wanted).equals(identities(field.name(), present));
    }

    private String valueDifference(Field<T> field) throws ConsoleException {
        List<String> wanted = value(field.name());
        List<String> present = field.valueIn(stored);
        if (isEqual(field)) {
            return "";
        }
        if (field.type().is(Trait.REFERENCE)) {
            return wanted.isEmpty() ? "null" : "(not shown)";
        }
        return (stored == null ? "" : SettingsFileWriter.value(field.type(), present) + " -> ")
                + SettingsFileWriter.value(field.type(), wanted);
    }

    /** Returns whether a rule has something to do for these differing fields. */
    boolean calls(CommandTemplate template, Set<String> differing) {
        if (!template.rule().conditions().entrySet().stream()
                .allMatch(condition -> textOrFallback(condition.getKey()).equals(condition.getValue()))) {
            return false;
        }
        boolean differs = stored != null && !Collections.disjoint(template.fields(), differing);
        return switch (template.action()) {
            case ADD -> stored == null;
            case PUT -> stored == null || differs;
            case CHANGE, ADD_ITEMS, REMOVE_ITEMS -> differs;
            case REMOVE -> false;
        };
    }

    private String textOrFallback(String field) {
        return !section.fields().containsKey(field)
                        || (stored == null && text(field).isEmpty())
                ? String.join("", fallback(field))
                : text(field);
    }

    private List<String> fallback(String source) {
        Function<SettingsSection.Draft<T>, String> fallback =
                section.fallbacks().get(source);
        String text = fallback == null ? "" : fallback.apply(this);
        return text.isEmpty() ? List.of() : List.of(text);
    }

    /** Returns the values for a rule's command. A stored secret is never among them, because the file may name another server for it. */
    Map<String, List<String>> arguments(CommandTemplate template, Set<String> differing) {
        Map<String, List<String>> values = new HashMap<>();
        for (String source : template.sources().values()) {
            if (source.isEmpty()) {
                values.put(source, List.of(name()));
            } else if (!section.fields().containsKey(source)
                    || (stored == null && value(source).isEmpty())) {
                List<String> fallback = fallback(source);
                if (!fallback.isEmpty()) {
                    values.put(source, fallback);
                }
            } else if (passes(template, source, differing) && !isWithheld(source)) {
                values.put(source, value(source));
            }
        }
        return values;
    }

    static boolean passes(CommandTemplate template, String field, Set<String> differing) {
        return template.action() != Action.CHANGE || differing.contains(field) || template.needs(field);
    }

    /** Returns whether the cluster has a secret that the file does not give. */
    boolean isWithheld(String field) {
        return field(field).type().is(Trait.HIDDEN)
                && !entry.values().containsKey(field)
                && !value(field).isEmpty();
    }

    @Override
    public String name() {
        return entry.name();
    }

    @Override
    public @Nullable T stored() {
        return stored;
    }

    @Override
    public String text(String field) {
        return value(field).stream().findFirst().orElse("");
    }

    @Override
    public String text(String other, String name, String field) {
        return file.section(other).compare(name).text(field);
    }

    @Override
    public List<String> given(String field) {
        return entry.values().getOrDefault(field, List.of());
    }

    @Override
    public boolean declares(String other, String name) {
        return file.section(other).declares(name);
    }

    @Override
    public boolean exists(String other, String name) {
        return file.section(other).exists(name);
    }

    @Override
    public List<String> declaredNames(String other) {
        return file.section(other).declaredNames();
    }

    @Override
    public void requireDisjoint(String... fields) throws ConsoleException {
        Map<String, String> seen = new HashMap<>();
        for (String field : fields) {
            for (String item : given(field)) {
                String other = seen.put(item, field);
                if (other != null) {
                    throw new ConsoleException(item + " is in both " + other + " and " + field);
                }
            }
        }
    }

    @Override
    public boolean prunes() {
        return file.options().prune();
    }

    @Override
    public List<String> remainingNames() {
        return owner.remainingNames();
    }

    @Override
    public NodeContext node() {
        return file.node();
    }
}
