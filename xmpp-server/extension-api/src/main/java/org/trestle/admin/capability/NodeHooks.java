package org.trestle.admin.capability;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandGroup;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.UserNameArguments;

/**
 * The places at which capabilities extend a running node. Capabilities add their parts on one thread before the first
 * subsystem starts. Afterwards, the node reads them on any thread.
 */
public final class NodeHooks {

    private final BiConsumer<String, AutoCloseable> shutdown;
    private final NodeParts parts = new NodeParts();
    private final List<Subsystem> subsystems = new CopyOnWriteArrayList<>();
    private final List<CommandGroup> commandGroups = new CopyOnWriteArrayList<>();
    private final List<Object> executors = new CopyOnWriteArrayList<>();
    private final List<AlarmTracker.Source> alarms = new CopyOnWriteArrayList<>();
    private final List<HttpRoute> routes = new CopyOnWriteArrayList<>();
    private final List<SharedPortProtocol> httpsProtocols = new CopyOnWriteArrayList<>();
    private final List<BackupSection> backupSections = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> outsideContacts = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> secrets = new CopyOnWriteArrayList<>();
    private final List<UnaryOperator<SaslMechanisms>> mechanisms = new CopyOnWriteArrayList<>();

    private final List<Supplier<List<SiteService>>> siteServices = new CopyOnWriteArrayList<>();
    private final List<SiteDrainStep> siteDrainSteps = new CopyOnWriteArrayList<>();
    private volatile UserNameArguments userNames = new UserNameArguments(() -> null, jid -> false);
    private volatile UnaryOperator<ConsoleCommand<?>> stateGuard = UnaryOperator.identity();
    private volatile Function<ConsoleCommand<?>, ConsoleCommand.ChangeDetector> changeDetectors =
            command -> ConsoleCommand.ChangeDetector.ALWAYS;

    /** @param shutdown receives the named resources that must be closed when the node stops */
    public NodeHooks(BiConsumer<String, AutoCloseable> shutdown) {
        this.shutdown = shutdown;
    }

    public NodeParts parts() {
        return parts;
    }

    // The methods that capabilities call.

    /** Adds checks for the doctor and a life cycle. Subsystems start in this order and stop in reverse order. */
    public void add(Subsystem subsystem) {
        subsystems.add(subsystem);
    }

    /** Returns the object of this type that executes commands that have been added before. */
    public <T> T executor(Class<T> type) {
        return executors.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    /** Closes a resource when the node stops, after all subsystems have stopped. */
    public void closeWithNode(String name, AutoCloseable resource) {
        shutdown.accept(name, resource);
    }

    public void addAlarms(AlarmTracker.Source source) {
        alarms.add(source);
    }

    /** Adds an HTTPS route for users. The edges serve it to the internet too. */
    public void addRoute(HttpRoute route) {
        routes.add(route);
    }

    /** Adds a protocol to every port that serves HTTPS, including the shared port and the ports of the edges. */
    public void addHttpsProtocol(SharedPortProtocol protocol) {
        httpsProtocols.add(protocol);
    }

    /** Adds bulk data to backups. */
    public void addBackupSection(BackupSection section) {
        backupSections.add(section);
    }

    /** Adds edges or call bridges to the overview of the sites. The supplier must not block. */
    public void addSiteServices(Supplier<List<SiteService>> services) {
        siteServices.add(services);
    }

    public void addSiteDrainStep(SiteDrainStep step) {
        siteDrainSteps.add(step);
    }

    /** Adds secrets that support bundles must not contain. */
    public void addSecrets(Supplier<List<String>> source) {
        secrets.add(source);
    }

    /** Adds SASL mechanisms by wrapping the others. */
    public void extendMechanisms(UnaryOperator<SaslMechanisms> extension) {
        mechanisms.add(extension);
    }

    // The methods that the node calls.

    /** Adds commands that a capability has declared, and their executor too if it is a {@link Subsystem}. */
    public void addCommands(CommandGroup commands, Object executor) {
        commandGroups.add(commands);
        executors.add(executor);
        if (executor instanceof Subsystem subsystem) {
            add(subsystem);
        }
    }

    /** Sets how all commands interpret the names of users. */
    public void setUserNames(UserNameArguments parser) {
        userNames = parser;
    }

    /** Sets the guard through which all commands read the replicated state. */
    public void setStateGuard(StateReadGuard guard) {
        stateGuard = guard::applyTo;
    }

    /** Sets how each command, given by its words, finds out whether it has changed something. */
    public void setChangeDetectors(Function<ConsoleCommand<?>, ConsoleCommand.ChangeDetector> detectors) {
        changeDetectors = detectors;
    }

    public List<Subsystem> subsystems() {
        return List.copyOf(subsystems);
    }

    /** Returns the commands that have been added so far, without building them. */
    public CommandCatalog commands() {
        return new CommandCatalog(commandGroups)
                .map(command -> stateGuard.apply(userNames.applyTo(command).with(changeDetectors.apply(command))));
    }

    public List<AlarmTracker.Source> alarms() {
        return List.copyOf(alarms);
    }

    public List<HttpRoute> routes() {
        return List.copyOf(routes);
    }

    public List<SharedPortProtocol> httpsProtocols() {
        return List.copyOf(httpsProtocols);
    }

    public List<BackupSection> backupSections() {
        return List.copyOf(backupSections);
    }

    /** Returns the enrolled edges and the connected call bridges that host spaces. Does not block. */
    public List<SiteService> siteServices() {
        return siteServices.stream().flatMap(source -> source.get().stream()).toList();
    }

    public List<SiteDrainStep> siteDrainSteps() {
        return List.copyOf(siteDrainSteps);
    }

    public List<String> secrets() {
        return secrets.stream().flatMap(source -> source.get().stream()).toList();
    }

    /** Returns {@code core} with the extensions that have been added so far. */
    public SaslMechanisms extended(SaslMechanisms core) {
        SaslMechanisms all = core;
        for (UnaryOperator<SaslMechanisms> extension : mechanisms) {
            all = extension.apply(all);
        }
        return all;
    }

    void addOutsideContacts(Supplier<List<String>> source) {
        outsideContacts.add(source);
    }

    /** Describes what this node contacts outside its cluster; see {@link Capability.Builder#contacts}. */
    public List<String> outsideContacts() {
        return outsideContacts.stream().flatMap(source -> source.get().stream()).toList();
    }
}
