package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.runtime.shell.BuildInfo;

/** Runs Trestle as a single node or as a cluster, with a new data directory. */
public final class TrestleXmppServer implements XmppBenchmarkServer {
    public static final String ONE_NODE = "Trestle";

    public static final String THREE_NODES = "Trestle, three nodes";

    /** A connector of 1.1.0 listens only on 127.0.0.1, so each network adds its number to these two ports. */
    private static final int CONNECTOR = 25500;

    private static final int CONNECTOR_CLIENTS = 25800;

    private static final int STANDBY_PORT_OFFSET = 100;
    private static final int CLIENTS = 25222;
    private static final int COMPONENTS = 25223;
    private static final int WEB = 25443;
    private static final int CLUSTER = 25290;
    private static final String SINGLE_ADDRESS_OPTIONS =
            "clients.plain-on-loopback = true, limits.unauthenticated-per-address = 1000";

    /** The long timeouts let a training succeed on a busy host. */
    private static final String TRAINING_OPTIONS =
            "turn { port = 25478, tls-port = 25349 }, cluster { election = 2 s, lease = 10 s, submit = 30 s }";

    private static final Duration RECORDING_TIMEOUT = Duration.ofMinutes(5);
    private static final int UNCOMMIT_MILLIS = 1500;

    private final String name;
    private final Path distribution;
    private final Path directory;
    private final ServerSettings settings;
    private final List<ServerProcess> nodes;

    private @Nullable IntFunction<String> trainingOptions;
    private IntFunction<Map<String, String>> environment = node -> Map.of();
    private NodeWrapper wrapper = node -> List.of();
    private String certificateOptions = "";

    /** Provides the command prefix with which a node is started. */
    public interface NodeWrapper {
        List<String> of(int node) throws IOException;
    }

    public TrestleXmppServer(Path distribution, Path directory, int nodes, ServerSettings settings) {
        this(nodes == 1 ? ONE_NODE : THREE_NODES, distribution, directory, nodes, settings);
    }

    public TrestleXmppServer(String name, Path distribution, Path directory, int nodes, ServerSettings settings) {
        this.settings = settings;
        this.name = name;

        this.distribution = distribution;
        this.directory = directory;
        this.nodes = Stream.generate(ServerProcess::new).limit(nodes).toList();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String version() {
        BuildInfo build = BuildInfo.read(distribution.resolve("lib"));
        return build.commit() == null ? "" : build.version();
    }

    @Override
    public void start() throws IOException {
        launchAll();
        console().form(domain(), firstAddress());
        provision();
    }

    /** Like {@link #start}, but all nodes except the first stay standalone until they {@link #join}. */
    public void startWithOneMember() throws IOException {
        launchAll();
        console().run(0, "domain", domain());
        console().run(0, "cluster", "initialize");
        provision();
    }

    public void join(int node) throws IOException {
        console().join(node, firstAddress());
    }

    private String firstAddress() {
        return settings.host(0) + ":" + CLUSTER;
    }

    private void provision() throws IOException {
        StringBuilder users = new StringBuilder();
        for (String account : settings.accounts()) {
            users.append("%s@%s,%s%n".formatted(account, domain(), PASSWORD));
        }
        Path csv = directory.resolve("users.csv");
        Files.writeString(csv, users);
        runCommand("", "user", "import", csv.toString());
        for (int first = 0; settings.department() > 0 && first < settings.users(); first += settings.department()) {
            console().run(0, "group", "add", "Department " + first);
            List<String> words = new ArrayList<>(List.of("group", "member", "add", "Department " + first));
            words.addAll(settings.departmentOf(first));
            console().run(0, words.toArray(String[]::new));
        }
        for (int i = 1; i <= 2; i++) {
            runCommand(SECRET + "\n", "callbridge", "add-secret", "bridge" + i, "--secret-file", "-");
        }
        if (settings.archives() == ServerSettings.Archives.OFF) {
            runCommand("", "archive", "off");
        } else {
            console().prepareArchives(nodes.size());
        }
    }

    /** Starts the nodes without any data, as standalone nodes. */
    public void launchAll() throws IOException {
        ServerProcess.recreateDirectory(directory);
        // The nodes of a cluster present one certificate, as is usual. A host that only trains may lack openssl.
        if (nodes.size() > 1
                && !ServerProcess.outputOrEmpty("openssl", "version").isEmpty()) {
            BenchmarkCertificate shared = BenchmarkCertificate.create(directory, domain());
            certificateOptions =
                    "tls { key = \"" + shared.key() + "\", certificate = \"" + shared.certificate() + "\" }";
        }
        for (int i = 0; i < nodes.size(); i++) {
            launch(i);
        }
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).awaitPort(new InetSocketAddress(settings.host(i), COMPONENTS));
            nodes.get(i).awaitSocket(data(i).resolve("admin.sock"));
        }
    }

    private void launch(int node) throws IOException {
        Path config = directory.resolve("node" + node + ".conf");
        Files.writeString(
                config,
                String.format(
                        Locale.ROOT,
                        """
                trestle {
                  data = "%s"
                  listen { address = %s, client = %d, component = %d, cluster = %d, web = %d }
                  %s
                  %s
                  %s
                }
                """,
                        data(node),
                        settings.host(node),
                        CLIENTS,
                        COMPONENTS,
                        CLUSTER,
                        WEB,
                        settings.singleAddress() ? SINGLE_ADDRESS_OPTIONS : "",
                        trainingOptions == null ? "turn.enabled = false" : TRAINING_OPTIONS,
                        certificateOptions));
        ProcessBuilder program = new ProcessBuilder(
                distribution.resolve("bin/trestle").toString(), "run", "--config", config.toString());
        program.command().addAll(0, wrapper.of(node));
        environment.apply(node).forEach((key, value) -> program.environment().merge(key, value, "%s %s"::formatted));
        if (trainingOptions != null) {
            program.environment().put("TRESTLE_JAVA_OPTS", trainingOptions.apply(node));
        }
        nodes.get(node).start(program, directory.resolve("log" + node));
    }

    /** Sends SIGKILL to a node if it still runs, and starts it again with its data. */
    public void restart(int node) throws IOException {
        nodes.get(node).kill();
        Files.deleteIfExists(data(node).resolve("admin.sock"));
        launch(node);
        nodes.get(node).awaitPort(new InetSocketAddress(settings.host(node), COMPONENTS));
        nodes.get(node).awaitSocket(data(node).resolve("admin.sock"));
    }

    /** Sets variables for each node, and for a connector that prefers it. A value is appended to one that this process has. */
    public void addEnvironment(IntFunction<Map<String, String>> variables) {
        environment = variables;
    }

    /** Sets the JVM options of each node for a training run. The nodes then start their relays too, as real nodes do. */
    public void trainWith(IntFunction<String> javaOptions) {
        trainingOptions = javaOptions;
    }

    /** Stops one node gracefully, and lets its JVM take as long as it needs to write its recording. */
    public void finishTraining(int node) throws IOException {
        nodes.get(node).stop(RECORDING_TIMEOUT);
    }

    public void wrapNodes(NodeWrapper commandPrefix) {
        wrapper = commandPrefix;
    }

    public Path directory() {
        return directory;
    }

    public Path distribution() {
        return distribution;
    }

    /** Returns the address at which this cluster's connector accepts components. */
    public InetSocketAddress connector() {
        return new InetSocketAddress("127.0.0.1", CONNECTOR + settings.network());
    }

    public InetSocketAddress standbyConnector() {
        return new InetSocketAddress("127.0.0.1", connector().getPort() + STANDBY_PORT_OFFSET);
    }

    public Path connectorLog() {
        return directory.resolve("connector/log");
    }

    /** Starts a connector for a component, and waits until it listens. The caller stops it. */
    public ServerProcess startConnector(int component, int preferredNode) throws IOException {
        return startConnector("connector", connector(), component, preferredNode);
    }

    /** Like {@link #startConnector(int, int)}, for a second instance of the component. */
    public ServerProcess startStandbyConnector(int component, int preferredNode) throws IOException {
        return startConnector("standby", standbyConnector(), component, preferredNode);
    }

    private ServerProcess startConnector(String instance, InetSocketAddress address, int component, int preferredNode)
            throws IOException {
        Path home = ServerProcess.recreateDirectory(directory.resolve(instance));
        String config = home.resolve("connector.conf").toString();
        runTrestle("connector", "init", "bridge" + component, "--output", config);
        List<String> addresses = IntStream.range(0, nodes.size())
                .mapToObj(i -> '"' + settings.host((preferredNode + i) % nodes.size()) + ":" + COMPONENTS + '"')
                .toList();
        Files.writeString(
                Path.of(config),
                Files.readString(Path.of(config))
                        .replaceFirst(
                                "(?m)^ *nodes = .*",
                                "nodes = " + addresses + ", component-port = "
                                        + address.getPort() + ", client-port = "
                                        + (CONNECTOR_CLIENTS + address.getPort() - CONNECTOR)));
        ServerProcess connector = new ServerProcess();
        ProcessBuilder program =
                new ProcessBuilder(distribution.resolve("bin/trestle").toString(), "connector", "--config", config);
        program.environment().putAll(environment.apply(preferredNode));
        connector.start(program.directory(home.toFile()), home.resolve("log"));
        connector.awaitPort(address);
        return connector;
    }

    /** Sends SIGKILL to the first node, which created the cluster and is therefore normally its leader. */
    public void killFirstNode() throws IOException {
        kill(0);
    }

    /** Sends SIGKILL to a node. */
    public void kill(int node) throws IOException {
        nodes.get(node).kill();
    }

    /** Runs the garbage collection and the trimming of the C heap that an idle node runs every few minutes. */
    @Override
    public long settledMemoryBytes() throws IOException {
        Path commands = Files.writeString(directory.resolve("settle"), "GC.run\nSystem.trim_native_heap\n");
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        for (long process : processes()) {
            ServerProcess.run(new ProcessBuilder(jcmd, Long.toString(process), "-f", commands.toString()), "");
        }
        // G1 returns free regions to the system shortly after the collection.
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(UNCOMMIT_MILLIS));
        return ResourceUsage.of(processes()).memoryBytes();
    }

    /** Returns the log lines in which a node has fenced itself or declared another one lost. */
    public List<String> fencings() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int node = 0; node < nodes.size(); node++) {
            lines.addAll(Files.readAllLines(directory.resolve("log" + node)));
        }
        lines.removeIf(line -> !line.contains("fenced") && !line.contains(" is lost"));
        return lines;
    }

    private Path data(int node) {
        return directory.resolve("data" + node);
    }

    public ClusterConsole console() {
        return new ClusterConsole(
                IntStream.range(0, nodes.size()).mapToObj(this::data).toList());
    }

    /** Runs a command of the program {@code trestle} on the first node. */
    public void runTrestle(String... arguments) throws IOException {
        runShell(0, "trestle", arguments);
    }

    private void runCommand(String input, String... arguments) throws IOException {
        runProgram(0, "xmpp", input, arguments);
    }

    /** Runs a command as a process, as an operator does, and returns its output. */
    public String runShell(int node, String program, String... arguments) throws IOException {
        return runProgram(node, program, "", arguments);
    }

    private String runProgram(int node, String program, String input, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                distribution.resolve("bin").resolve(program).toString(),
                "--node",
                data(node).toString());
        builder.command().addAll(List.of(arguments));
        return ServerProcess.run(builder, input);
    }

    @Override
    public Duration warmUp(int seconds) {
        return Duration.ofSeconds(seconds);
    }

    @Override
    public ServerSettings settings() {
        return settings;
    }

    @Override
    public void stop() throws IOException {
        for (ServerProcess node : nodes) {
            node.kill();
        }
    }

    /** Stops the nodes with SIGTERM, so that they commit their stores. */
    public void stopGracefully() throws IOException {
        for (ServerProcess node : nodes) {
            node.stop();
        }
    }

    @Override
    public List<Long> processes() {
        List<Long> all = new ArrayList<>();
        nodes.forEach(node -> all.addAll(node.ids()));
        return all;
    }

    @Override
    public InetSocketAddress clients() {
        return new InetSocketAddress(settings.host(0), CLIENTS);
    }

    @Override
    public InetSocketAddress webSockets() {
        return new InetSocketAddress(settings.host(0), WEB);
    }

    @Override
    public InetSocketAddress components() {
        return new InetSocketAddress(settings.host(0), COMPONENTS);
    }

    @Override
    public List<InetSocketAddress> clientsOfAll() {
        return IntStream.range(0, nodes.size())
                .mapToObj(node -> new InetSocketAddress(settings.host(node), CLIENTS))
                .toList();
    }

    @Override
    public InetSocketAddress otherComponents() {
        return new InetSocketAddress(settings.host(nodes.size() - 1), COMPONENTS);
    }
}
