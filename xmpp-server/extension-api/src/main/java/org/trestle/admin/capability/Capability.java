package org.trestle.admin.capability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.base.budget.Limit;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandGroup;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;
import org.trestle.xmpp.feature.Feature;

/**
 * Everything that one subject, such as uploads or LDAP, adds to a node. Help, the reference pages, the check of the options
 * and the table catalog are derived from these declarations without a running node. A node that starts also
 * {@linkplain #install installs} them. Immutable.
 *
 * <p>Some things belong to no capability. The module {@code cluster} works without them, the quotas of the state decide which commands every
 * member accepts, the core's secrets must be replaced before all others, and the other programs read their options without capabilities.
 *
 * @param <P> the running parts that the capability needs besides the {@link NodeContext}
 */
public final class Capability<P> {
    /** Reads and validates options. The result is discarded. */
    @FunctionalInterface
    public interface OptionCheck {
        void read(Options options) throws ConfigurationException;
    }

    /** Lists the local domains that other servers connect to, and that therefore need DNS records and certificates. */
    @FunctionalInterface
    public interface ServerDomains {
        List<String> of(Tables tables, List<String> accountDomains, List<ReservedDomain> reserved);
    }

    /**
     * A type of alarm.
     *
     * @param layer the layer in which {@code xmpp doctor} reports it
     * @param stops the functions of the server that fail while it is active
     * @param checkedByDoctor whether {@code xmpp doctor} has its own check for the condition, and so omits the alarm
     */
    public record AlarmType(
            String type, String meaning, Layer layer, Set<HealthCheckCategory> stops, boolean checkedByDoctor) {}

    private record DeclaredCommands<T>(String prefixes, Supplier<List<CommandDefinition<T, ?>>> definitions) {
        CommandGroup boundTo(T executor, @Nullable String helpAfter) {
            return CommandGroup.lazy(prefixes, () -> CommandDefinition.bind(definitions.get(), executor), helpAfter);
        }

        CommandGroup unbound(@Nullable String helpAfter) {
            return CommandGroup.lazy(
                    prefixes,
                    () -> definitions.get().stream()
                            .<ConsoleCommand<?>>map(CommandDefinition::unbound)
                            .toList(),
                    helpAfter);
        }
    }

    private final List<BiConsumer<List<Feature>, NodeParts>> features;
    private final List<BiConsumer<NodeContext, P>> installSteps;
    private final @Nullable String helpAfter;
    private final List<DeclaredCommands<?>> commands;
    private final List<OptionCheck> optionChecks;
    private final List<String> optionSections;
    private final Map<String, TableKind> tables;
    private final Map<String, String> liveTables;
    private final Map<String, String> metrics;
    private final List<AlarmType> alarms;

    private final List<AccessSource> accessSources;
    private final Set<String> accessTables;
    private final List<StoredSecret> secrets;
    private final Supplier<List<SettingsSection<?>>> settings;
    private final Supplier<List<Limit>> limits;
    private final Function<Tables, List<ReservedDomain>> reservedDomains;
    private final ServerDomains serverDomains;
    private final List<BackupRule> backupRules;
    private final List<DependentData> dependentData;

    private Capability(Builder<P> builder) {
        serverDomains = builder.serverDomains;
        backupRules = List.copyOf(builder.backupRules);
        dependentData = List.copyOf(builder.dependentData);
        installSteps = List.copyOf(builder.installSteps);
        helpAfter = builder.helpAfter;
        accessSources = List.copyOf(builder.accessSources);
        accessTables = Set.copyOf(builder.accessTables);
        secrets = List.copyOf(builder.secrets);
        features = List.copyOf(builder.features);
        commands = List.copyOf(builder.commands);
        optionChecks = List.copyOf(builder.optionChecks);
        optionSections = List.copyOf(builder.optionSections);
        tables = Map.copyOf(builder.tables);
        liveTables = Map.copyOf(builder.liveTables);
        metrics = Map.copyOf(builder.metrics);
        alarms = List.copyOf(builder.alarms);
        limits = builder.limits;
        settings = builder.settings;
        reservedDomains = builder.reservedDomains;
    }

    /** Begins a capability that needs nothing but the context. */
    public static Builder<NodeContext> builder() {
        return new Builder<>();
    }

    /** Begins a capability that also needs running parts of this type, which its entry in the node's list supplies. */
    public static <P> Builder<P> builder(Class<P> parts) {
        return new Builder<>();
    }

    /** Returns the catalog of the cluster's own tables and of the tables of these capabilities. */
    public static TableCatalog catalogOf(List<Capability<?>> capabilities) {
        TableCatalog catalog = TableCatalog.CORE;
        for (Capability<?> capability : capabilities) {
            catalog = catalog.with(capability.tables).withLiveState(capability.liveTables);
        }
        return catalog;
    }

    /** Creates the features of these capabilities for a new XMPP server, in the order in which they are installed. */
    public static List<Feature> featuresOf(List<Capability<?>> capabilities, NodeParts parts) {
        List<Feature> all = new ArrayList<>();
        capabilities.forEach(capability -> capability.features.forEach(step -> step.accept(all, parts)));
        return all;
    }

    /** Returns the feature of this type, whose capability must be listed earlier. */
    public static <F extends Feature> F find(List<Feature> earlier, Class<F> type) {
        return earlier.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(type.getSimpleName() + " must be listed first"));
    }

    /** Returns the domains that these capabilities currently use for their own purposes. */
    public static List<ReservedDomain> reservedDomains(List<Capability<?>> capabilities, Tables tables) {
        return capabilities.stream()
                .flatMap(capability -> capability.reservedDomains.apply(tables).stream())
                .toList();
    }

    /** Returns the {@link ServerDomains} of all these capabilities. */
    public static ServerDomains serverDomainsOf(List<Capability<?>> capabilities) {
        return (tables, accountDomains, reserved) -> capabilities.stream()
                .flatMap(capability -> capability.serverDomains.of(tables, accountDomains, reserved).stream())
                .toList();
    }

    public static List<BackupRule> backupRulesOf(List<Capability<?>> capabilities) {
        return capabilities.stream()
                .flatMap(capability -> capability.backupRules.stream())
                .toList();
    }

    public static List<DependentData> dependentDataOf(List<Capability<?>> capabilities) {
        return capabilities.stream()
                .flatMap(capability -> capability.dependentData.stream())
                .toList();
    }

    /** Returns the sections of the settings file, in the order in which they are applied. */
    public static List<SettingsSection<?>> settingsOf(List<Capability<?>> capabilities) {
        return capabilities.stream()
                .flatMap(capability -> capability.settings.get().stream())
                .sorted(Comparator.comparing(SettingsSection::stage))
                .toList();
    }

    public static List<AlarmType> alarmsOf(List<Capability<?>> capabilities) {
        return capabilities.stream()
                .flatMap(capability -> capability.alarms.stream())
                .toList();
    }

    /** Returns the commands of these capabilities in the order of help. They can be described, but not executed. */
    public static List<ConsoleCommand<?>> commandsOf(List<Capability<?>> capabilities) {
        return new CommandCatalog(capabilities.stream()
                        .flatMap(capability ->
                                capability.commands.stream().map(group -> group.unbound(capability.helpAfter)))
                        .toList())
                .all();
    }

    /** Adds the commands and the other running parts to the node's hooks, in the order of their declaration. */
    public void install(NodeContext node, P parts) {
        installSteps.forEach(step -> step.accept(node, parts));
    }

    public List<Limit> limits() {
        return limits.get();
    }

    public void checkOptions(Options options) throws ConfigurationException {
        for (OptionCheck check : optionChecks) {
            check.read(options);
        }
    }

    /** Returns this capability's sections of {@code reference.conf}. */
    public List<String> optionSections() {
        return optionSections;
    }

    /** Returns the help texts by meter name. */
    public Map<String, String> metrics() {
        return metrics;
    }

    public List<AccessSource> accessSources() {
        return accessSources;
    }

    /** Returns the tables whose grants {@link #accessSources} show and end. */
    public Set<String> accessTables() {
        return accessTables;
    }

    public List<StoredSecret> secrets() {
        return secrets;
    }

    /** Collects the declarations of a capability. Features, commands, installers and alarms keep their order. */
    public static final class Builder<P> {
        private final List<BiConsumer<List<Feature>, NodeParts>> features = new ArrayList<>();
        private final List<BiConsumer<NodeContext, P>> installSteps = new ArrayList<>();
        private final List<DeclaredCommands<?>> commands = new ArrayList<>();
        private final List<OptionCheck> optionChecks = new ArrayList<>();
        private final List<String> optionSections = new ArrayList<>();
        private final Map<String, TableKind> tables = new HashMap<>();
        private final Map<String, String> liveTables = new HashMap<>();
        private final Map<String, String> metrics = new HashMap<>();
        private final List<AlarmType> alarms = new ArrayList<>();
        private final List<AccessSource> accessSources = new ArrayList<>();
        private final Set<String> accessTables = new HashSet<>();
        private final List<StoredSecret> secrets = new ArrayList<>();
        private @Nullable String helpAfter;
        private Supplier<List<Limit>> limits = List::of;
        private Supplier<List<SettingsSection<?>>> settings = List::of;
        private Function<Tables, List<ReservedDomain>> reservedDomains = tables -> List.of();
        private ServerDomains serverDomains = (tables, accountDomains, reserved) -> List.of();
        private final List<BackupRule> backupRules = new ArrayList<>();
        private final List<DependentData> dependentData = new ArrayList<>();

        private Builder() {}

        /** Adds an XMPP feature. A new instance is created whenever the XMPP server starts. */
        public Builder<P> feature(Supplier<Feature> factory) {
            return feature((earlier, parts) -> factory.get());
        }

        /** Adds an XMPP feature that needs several {@linkplain Capability#find earlier ones}, or running parts of the node. */
        public Builder<P> feature(BiFunction<List<Feature>, NodeParts, Feature> factory) {
            features.add((earlier, parts) -> earlier.add(factory.apply(earlier, parts)));
            return this;
        }

        /** Adds an XMPP feature that extends an earlier one, such as the rooms. */
        public <F extends Feature> Builder<P> featureAfter(Class<F> extended, Function<F, Feature> factory) {
            return feature((earlier, parts) -> factory.apply(find(earlier, extended)));
        }

        /** Inserts an XMPP feature among the earlier ones, so that its hooks run before those of {@code successor}. */
        public Builder<P> featureBefore(Class<? extends Feature> successor, Supplier<Feature> factory) {
            features.add((earlier, parts) -> earlier.add(earlier.indexOf(find(earlier, successor)), factory.get()));
            return this;
        }

        /**
         * Adds a group of commands. The definitions are loaded at the first use of one of them, because loading all would
         * delay the start of a node. The executor is created at the start, so it can answer other members at once.
         *
         * @param prefixes the first words of the commands, as for {@link CommandGroup#lazy}
         * @param executor creates the object that executes them; if it is a {@link Subsystem}, the node also starts, checks and
         *     stops it
         */
        public <T> Builder<P> commands(
                String prefixes,
                Supplier<List<CommandDefinition<T, ?>>> definitions,
                BiFunction<NodeContext, P, T> executor) {
            DeclaredCommands<T> declared = new DeclaredCommands<>(prefixes, definitions);
            commands.add(declared);
            return install((node, parts) -> {
                T target = executor.apply(node, parts);
                node.hooks().addCommands(declared.boundTo(target, helpAfter), target);
            });
        }

        /** Adds a group of commands that need nothing but the context. */
        public <T> Builder<P> commands(
                String prefixes,
                Supplier<List<CommandDefinition<T, ?>>> definitions,
                Function<NodeContext, T> executor) {
            return commands(prefixes, definitions, (node, parts) -> executor.apply(node));
        }

        /**
         * Moves this capability's commands in help, behind the last command that begins with these words. Without such a
         * command, they come last.
         */
        public Builder<P> helpAfter(String words) {
            helpAfter = words;
            return this;
        }

        /** Adds running parts other than commands to the {@link NodeHooks}, such as routes and the sources of alarms. */
        public Builder<P> install(BiConsumer<NodeContext, P> installer) {
            installSteps.add(installer);
            return this;
        }

        /** Adds such parts that need nothing but the context. */
        public Builder<P> install(Consumer<NodeContext> installer) {
            return install((node, parts) -> installer.accept(node));
        }

        /**
         * Adds a section of options below {@code trestle}.
         *
         * @param section the section with its defaults and descriptions, from which {@code reference.conf} is generated
         * @param check runs when the configuration is loaded, so that an invalid value prevents the start
         */
        public Builder<P> options(String section, OptionCheck check) {
            optionSections.add(section);
            return options(check);
        }

        /** Adds the check of options that a shared section of {@code reference.conf} describes. */
        public Builder<P> options(OptionCheck check) {
            optionChecks.add(check);
            return this;
        }

        /** Declares a replicated table that backups contain. Its kind determines what a rollback does with it. */
        public Builder<P> table(String name, TableKind kind) {
            tables.put(name, kind);
            return this;
        }

        /**
         * Declares a replicated table of {@link TableKind#LIVE_STATE}, which backups omit. A table that restricts something
         * that backups contain, such as an account or a room, is no live state.
         *
         * @param reason tells operators, in the reference, why a restored cluster is safe without the table
         */
        public Builder<P> liveTable(String name, String reason) {
            liveTables.put(name, reason);
            return this;
        }

        /**
         * Declares the source of the access that users have through the rows of these tables. {@code UserGrantsTest} fails
         * for a table that has no source and is not listed there as granting nothing.
         */
        public Builder<P> access(AccessSource source, String... grantingTables) {
            accessSources.add(source);
            accessTables.addAll(List.of(grantingTables));
            return this;
        }

        /**
         * Declares a secret, so that {@code xmpp cluster secrets replace} replaces or lists it. {@code StoredSecretsTest} fails
         * for a table that has no declared secret and is not listed there as having none.
         */
        public Builder<P> secret(StoredSecret secret) {
            secrets.add(secret);
            return this;
        }

        /** Declares all budgets and rates, for the reference pages and the alarms. Like commands, they are loaded on demand. */
        public Builder<P> limits(Supplier<List<Limit>> declared) {
            limits = declared;
            return this;
        }

        /**
         * Declares all sections of the settings file, which are loaded on demand. {@code SettingsCoverageTest} fails for a
         * command, option or configuration table that no section covers and that is not excluded there.
         */
        public Builder<P> settings(Supplier<List<SettingsSection<?>>> sections) {
            settings = sections;
            return this;
        }

        public Builder<P> backupRule(BackupRule rule) {
            backupRules.add(rule);
            return this;
        }

        public Builder<P> dependentData(DependentData data) {
            dependentData.add(data);
            return this;
        }

        public Builder<P> serverDomains(ServerDomains reader) {
            serverDomains = reader;
            return this;
        }

        /** Declares how to read the domains that other capabilities must leave alone. */
        public Builder<P> reservedDomains(Function<Tables, List<ReservedDomain>> reader) {
            reservedDomains = reader;
            return this;
        }

        /**
         * Declares what the capability contacts or changes outside the cluster with its present settings, so that a restore
         * names it. Each text completes "the restored cluster contacts", and contains no secret.
         */
        public Builder<P> contacts(BiFunction<NodeContext, P, Stream<String>> descriptions) {
            return install((node, parts) -> node.hooks()
                    .addOutsideContacts(() -> descriptions.apply(node, parts).toList()));
        }

        /** Describes a meter, by its Micrometer name. */
        public Builder<P> metric(String name, String help) {
            metrics.put(name, help);
            return this;
        }

        /** Declares a type of alarm that {@code xmpp doctor} reports in the layer of logins. A released type never changes. */
        public Builder<P> alarm(String type, String meaning) {
            return alarm(type, Layer.LOGIN, meaning);
        }

        /** Declares a type of alarm, its layer in {@code xmpp doctor}, and the functions of the server that it stops. */
        public Builder<P> alarm(String type, Layer layer, String meaning, HealthCheckCategory... stops) {
            alarms.add(new AlarmType(type, meaning, layer, Set.of(stops), false));
            return this;
        }

        /** Declares a type of alarm for whose condition {@code xmpp doctor} has its own check, in the layer of logins. */
        public Builder<P> alarmCheckedByDoctor(String type, String meaning) {
            return alarmCheckedByDoctor(type, Layer.LOGIN, meaning);
        }

        /** Declares such a type with the layer in which the doctor reports the alarms of other nodes. */
        public Builder<P> alarmCheckedByDoctor(String type, Layer layer, String meaning) {
            alarms.add(new AlarmType(type, meaning, layer, Set.of(), true));
            return this;
        }

        public Capability<P> build() {
            return new Capability<>(this);
        }
    }
}
