package org.trestle;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.google.common.graph.MutableGraph;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.architecture.ArchitectureRules;
import org.trestle.base.budget.Limit;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.Capabilities;
import org.trestle.testing.Repository;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.session.ClientSession;

/** Checks the rules within {@code xmpp-server} and its nested modules. The compiler enforces those between modules. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class ArchitectureTest {
    private static final String MUC = "org.trestle.feature.muc";
    private static final String STREAM = "org.trestle.xmpp.stream";
    private static final String XMPP = "org.trestle.xmpp.";
    private static final String SERVER = "org.trestle.server";

    /** The packages of the module {@code core}, lowest first. None may import one that is listed after it. */
    private static final List<String> CORE_LAYERS = List.of(
            "stream..",
            "policy",
            "lease",
            "endpoint..",
            "placement",
            "session",
            "session.binding",
            "handover",
            "sm",
            "route.bus",
            "custody",
            "replication",
            "pool",
            "route.delivery",
            "route.presence",
            "route.component",
            "route",
            "component",
            "feature");

    /** Periodic tasks and the handling of failures, which need more than the members: the leader, or the cause of a failure. */
    private static final Set<String> RARE_STATUS_READERS = Set.of(
            "ClusterRelayRegistry.announce",
            "FutureDateRepair.step",
            "DomainWorker.run",
            "LinkTracker.isLeader",
            "PostgresArchiveStorage.work",
            "RoutingAndSessionWiring.fencedError",
            "SessionReplicator.checkQuorum",
            "StoreMaintenance.expire",
            "UploadMaintenance.isLeader",
            "UploadRepairer.aliveNodes");

    private ArchitectureRules rules;

    @BeforeAll
    void loadClasses() throws IOException {
        rules = ArchitectureRules.ofModules(Repository.modules().stream()
                .filter(module -> module.startsWith(Repository.file("xmpp-server")))
                .toList());
    }

    private static String[] packages(String names) {
        return Arrays.stream(names.split(" "))
                .map(name -> "org.trestle." + name + "..")
                .toArray(String[]::new);
    }

    /** @param module a regular expression for the directory of a module */
    private static DescribedPredicate<JavaClass> areIn(String module) {
        Predicate<String> isInModule =
                Pattern.compile("/" + module + "/target/").asPredicate();
        return DescribedPredicate.describe(
                "are in " + module,
                type -> type.getSource()
                        .filter(source -> isInModule.test(source.getUri().toString()))
                        .isPresent());
    }

    @ParameterizedTest
    @CsvSource({
        "xmpp-server/base, base",
        "xmpp-server/protocol, protocol",
        "xmpp-server/net, net",
        "xmpp-server/store, store",
        "xmpp-server/runtime, runtime",
        "xmpp-server/connector, bridge.connector bridge.link bridge.http",
        "xmpp-server/core, xmpp server",
        "xmpp-server/extension-api, admin.capability admin.alarm admin.settings admin.backup",
        "xmpp-server/admin, admin",
        "xmpp-server/services, feature",
        "xmpp-server/extensions/chat, feature",
        "xmpp-server/extensions/federation, feature.federation feature.gateway",
        "xmpp-server/extensions/calls, feature.calls feature.apiv1",
        "xmpp-server/extensions/call-bridge, bridge",
        "xmpp-server/extensions/jitsi, feature.jitsi",
        "xmpp-server/extensions/identity, feature.ldap feature.oidc",
        "xmpp-server/extensions/edge, feature.edge",
        "xmpp-server/extensions/edge-proxy, edge",
        "xmpp-server/extensions/migration, migration",
        "xmpp-server/operations, operations",
        "xmpp-server, node"
    })
    void aPackageNameTellsTheModule(String module, String roots) {
        rules.holds(classes().that(areIn(module)).should().resideInAnyPackage(packages(roots)));
    }

    /** A dependency of any scope would keep the main job from being built and tested without that extension. */
    @Test
    void onlyExtensionsAndTheAssemblyDependOnExtensions() throws IOException {
        Path assembly = Repository.file("xmpp-server");
        Map<Boolean, List<Path>> byIsExtension = Repository.modules().stream()
                .filter(module -> !module.equals(assembly) && !module.startsWith(Repository.file("deploy")))
                .collect(Collectors.partitioningBy(module -> module.startsWith(assembly.resolve("extensions"))));
        assertTrue(byIsExtension.get(false).contains(assembly.resolve("operations")));
        assertTrue(byIsExtension.get(true).contains(assembly.resolve("extensions/chat")));
        for (Path module : byIsExtension.get(false)) {
            String pom = Files.readString(module.resolve("pom.xml"));
            for (Path extension : byIsExtension.get(true)) {
                assertFalse(
                        pom.contains("<artifactId>" + extension.getFileName() + "</artifactId>"),
                        module + " must not depend on " + extension);
            }
        }
        rules.holds(noClasses()
                .that(areIn("xmpp-server/operations"))
                .should()
                .dependOnClassesThat(areIn("xmpp-server/extensions/[^/]+")));
    }

    @Test
    void noPackageSpansModules() throws IOException {
        Map<String, Set<String>> modules = new TreeMap<>();
        for (Path file : Repository.javaFiles("src/main")) {
            String[] path = file.getParent().toString().split("/src/main/java/");
            modules.computeIfAbsent(path[1], name -> new TreeSet<>()).add(path[0]);
        }
        modules.values().removeIf(each -> each.size() == 1);
        assertEquals(Map.of(), modules);
    }

    @Test
    void packagesHaveNoCycles() {
        rules.hasNoCycles();
    }

    /** The compiler inlines constants, so the rule for classes misses an import that serves only a constant. */
    @Test
    void importsHaveNoCycles() throws IOException {
        Pattern names = Pattern.compile("(?m)^(?:package|import|import static) (org\\.trestle(?:\\.[a-z]\\w*)+)");
        MutableGraph<String> imports = GraphBuilder.directed().build();
        for (Path file : Repository.javaFiles("src/main")) {
            List<String> packages = names.matcher(Files.readString(file))
                    .results()
                    .map(match -> match.group(1))
                    .distinct()
                    .toList();
            packages.stream().skip(1).forEach(imported -> imports.putEdge(packages.get(0), imported));
        }
        assertEquals(
                List.of(),
                imports.edges().stream()
                        .filter(edge ->
                                Graphs.reachableNodes(imports, edge.target()).contains(edge.source()))
                        .toList());
    }

    @Test
    void onlyCommandsAndBackgroundWorkBlock() {
        rules.neverSleeps()
                .neverBlocks(
                        packages(
                                "node runtime admin operations migration feature.imports feature.upload feature.turn feature.ldap feature.edge feature.reachability.probe bridge"))
                .hasNoSynchronizedMethods()
                .usesNoDefaultExecutors();
    }

    @Test
    void sharedMechanismsAreNotCopied() {
        rules.usesSharedMechanisms();
    }

    @Test
    void onlyTheAssemblyChoosesTheRaftEngine() {
        rules.confines("org.trestle.cluster.raft..", "org.trestle.node..");
    }

    @Test
    void theCoreHasLayers() {
        for (int i = 1; i < CORE_LAYERS.size(); i++) {
            rules.keepsOut(
                    XMPP + CORE_LAYERS.get(i),
                    CORE_LAYERS.subList(0, i).stream()
                            .map(lower -> XMPP + lower)
                            .toArray(String[]::new));
        }
        rules.keepsOut("io.netty.channel..", "org.trestle.protocol..")
                .keepsOut(STREAM + ".*..", STREAM)
                .keepsOut(STREAM + ".c2s", STREAM + ".transport..", STREAM + ".component")
                .keepsOut(STREAM + ".component", STREAM + ".transport..", STREAM + ".c2s")
                .keepsOut(STREAM + ".transport.tcp", STREAM + ".transport.websocket", STREAM + ".transport.bosh");
    }

    /** Routing and features reach stream management and replication only through the interfaces of session. */
    @Test
    void featuresDoNotReachIntoTheCore() {
        rules.confines(XMPP + "sm", XMPP + "sm", XMPP + "replication", SERVER)
                .confines(XMPP + "replication", XMPP + "replication", SERVER)
                .keepsOut(SERVER, "org.trestle.feature..")
                .confines(XMPP + "route.delivery", XMPP + "route..", "org.trestle.feature.federation..", SERVER);
    }

    /** The exceptions take part in delivery itself: they are a kind of endpoint, or write from the log or the offline store. */
    @Test
    void featuresSeeOnlyTheNarrowInterfacesOfPeers() {
        rules.holds(noClasses()
                .that()
                .resideInAPackage("org.trestle.feature..")
                .and()
                .resideOutsideOfPackages(packages("feature.federation feature.muc.delivery feature.offline"))
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Endpoint.class, ClientSession.class));
    }

    /** The status is built anew for each call, so code that runs for a stanza, a session or a room reads the members' view. */
    @Test
    void stanzaPathsDoNotBuildTheClusterStatus() {
        rules.holds(noClasses()
                .that()
                .resideInAnyPackage(packages("xmpp server feature store"))
                .and()
                .resideOutsideOfPackage("..admin..")
                .and()
                .haveNameNotMatching(".*(Commands|Diagnostics|Resource)")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "Cluster.status() is the target, and not Cluster.members()",
                        access -> access.getTargetOwner().isAssignableTo(Cluster.class)
                                && access.getName().equals("status")
                                && !RARE_STATUS_READERS.contains(
                                        access.getOriginOwner().getSimpleName() + "."
                                                + access.getOrigin().getName()))));
    }

    @Test
    void everyLimitIsDeclared() throws IOException {
        Pattern definition = Pattern.compile("(?:new LimitedRate|LimitedResource\\.(?:bytes|count))\\(\\s*\"(.*?)\"");
        List<String> defined = new ArrayList<>();
        for (Path file : Repository.javaFiles("src/main")) {
            definition.matcher(Files.readString(file)).results().forEach(match -> defined.add(match.group(1)));
        }
        assertEquals(
                defined.stream().sorted().toList(),
                Capabilities.limits().stream().map(Limit::id).sorted().toList(),
                "list each limit in its capability");
    }

    @Test
    void roomsHaveLayers() {
        rules.keepsOut(MUC + ".protocol", MUC + ".model", MUC + ".store", MUC + ".delivery", MUC + ".commit")
                .keepsOut(MUC + ".delivery", MUC + ".model", MUC + ".store", MUC + ".protocol", MUC + ".maintenance");
    }
}
