package org.trestle.deploy.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.NpmTool;
import org.trestle.deploy.support.Shell;

/** Checks that the chart, rendered by Helm, consists of valid Kubernetes objects. */
@Timeout(300)
@Tag("system")
final class ChartTest {
    private static final Path HELM = Path.of("target/helm");
    private static final String[] LEAST = {"domain=example.com", "image=registry.example.com/trestle:1"};

    @TempDir
    Path folder;

    /** Copies the chart and fills in the version, as a release does. */
    @BeforeEach
    void copy() throws Exception {
        assumeTrue(Files.exists(HELM), "skipped: Maven has not fetched Helm (mvn process-test-resources)");
        Shell.run("cp", "-r", "src/helm", folder.resolve("chart").toString());
        Path about = folder.resolve("chart/Chart.yaml");
        Files.writeString(about, Files.readString(about).replace("${project.version}", "1.0.0"));
        // Remove the hook annotation, because hooks are omitted from the rendered output.
        Path once = folder.resolve("chart/templates/certificate.yaml");
        Files.writeString(once, Files.readString(once).replace("helm.sh/hook: pre-install", "shown: here"));
    }

    private String render(String... values) throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin/java");
        List<String> command =
                new ArrayList<>(List.of(java.toString(), "-cp", HELM + "/*", "system-tests/src/test/helm/Render.java"));
        command.add(folder.resolve("chart").toString());
        command.addAll(List.of(values));
        String output = Shell.run(command.toArray(String[]::new));
        return output.substring(output.indexOf("---\n"));
    }

    private static String[] with(String... values) {
        return Stream.of(LEAST, values).flatMap(Stream::of).toArray(String[]::new);
    }

    /** Fails if an object has an unknown field, a field of the wrong type, or a missing field. */
    private void assertValid(String rendered) throws Exception {
        Path manifests = Files.writeString(folder.resolve("chart.yaml"), rendered);
        Path types = Files.writeString(folder.resolve("chart.ts"), NpmTool.script("manifests.mjs", manifests.toFile()));
        NpmTool.run("tsc", "--ignoreConfig", "--noEmit", "--strict", "--types", "", types.toString());
    }

    @Test
    void rendersValidObjects() throws Exception {
        String plain = render(LEAST);
        assertValid(plain);
        assertTrue(plain.contains("kind: Secret"), plain);
        assertTrue(
                plain.replaceAll("\\s+", " ").contains("limits: memory: 1Gi requests: cpu: 500m memory: 1Gi"), plain);
        assertFalse(plain.contains("PriorityClass"), "the rights for one namespace suffice");
        assertTrue(plain.contains("calls-2.calls-nodes.conferencing.svc"), plain);

        assertTrue(
                plain.contains("metadata.labels['topology.kubernetes.io/zone']") && plain.contains("site = ${?ZONE}"),
                plain);
        assertTrue(plain.contains("whenUnsatisfiable: ScheduleAnyway"), plain);

        String wrong = plain.replace("podManagementPolicy:", "podManagementPolicies:");
        AssertionError seen = assertThrows(AssertionError.class, () -> assertValid(wrong));
        assertTrue(seen.getMessage().contains("podManagementPolicies"), seen.getMessage());
    }

    @Test
    void appliesOptionalValues() throws Exception {
        String full = render(with(
                "nodes=5",
                "priority=1000000",
                "certificate=own",
                "hostNetwork=true",
                "requireZoneSpread=true",
                "sites[0]=east",
                "sites[1]=west",
                "service=LoadBalancer",
                "storage.class=fast",
                "publicName=xmpp.example.com",
                "proxyProtocol[0]=10.0.128.0/24",
                "serviceAnnotations.proxied=yes",
                "configuration=trestle.web.monitors = [\"10.0.0.0/8\"]"));
        assertValid(full);
        assertTrue(full.contains("priorityClassName: trestle.conferencing.calls.1000000"), full);
        assertTrue(full.contains("kind: PriorityClass") && full.contains("value: 1000000"), full);
        assertTrue(full.contains("calls-1.site: \"west\\n\""), full);
        assertTrue(full.contains("whenUnsatisfiable: DoNotSchedule"), full);
        assertTrue(full.contains("calls-4.calls-nodes.conferencing.svc"), full);
        assertFalse(full.contains("kind: Secret"), "the certificate already exists");
        assertTrue(full.contains("proxy-protocol { client = [\"10.0.128.0/24\"], "), full);
        assertTrue(full.contains("node.public-name = \"xmpp.example.com\""), full);
        assertTrue(full.contains("externalTrafficPolicy: Local"), full);
    }

    @Test
    void appliesTheUsualValuesOfACompany() throws Exception {
        String full = render(with(
                "imagePullSecrets[0].name=registry-login",
                "nodeSelector.pool=public-hosts",
                "tolerations[0].key=media-only",
                "podSecurityContext.runAsUser=1000680000",
                "securityContext.privileged=false",
                "resources.limits.memory=3Gi",
                "priorityClassName=urgent",
                "podLabels.team=voice",
                "extraEnv[0].name=AWS_REGION",
                "bridge.enabled=true"));
        assertValid(full);
        for (String applied : List.of(
                "registry-login",
                "public-hosts",
                "media-only",
                "runAsUser: 1000680000",
                "privileged: false",
                "memory: 3Gi",
                "urgent",
                "team: voice",
                "AWS_REGION",
                "pod, bridge]")) {
            assertTrue(full.contains(applied), applied + " is missing from " + full);
        }
        assertFalse(full.contains("memory: 1Gi"), full);
        assertValid(Files.readString(Path.of("src/helm/examples/connector-sidecar.yaml")));
    }

    /** With --reuse-values, Helm renders the new templates with the values.yaml of the installed chart. */
    @Test
    void theValuesOfEveryReleasedChartGiveTheSameObjects() throws Exception {
        String[] plain = with("certificate=own", "storage.size=2Gi");
        String[] changed = with(
                "certificate=own",
                "storage.size=2Gi",
                "zones=false",
                "bridge.resources.requests.cpu=100m",
                "bridge.enabled=true",
                "securityContext.readOnlyRootFilesystem=false",
                "serviceMonitor.enabled=true",
                "serviceMonitor.basicAuthSecret=login");
        String expectedPlain = render(plain);
        String expectedChanged = render(changed);
        for (String release : List.of(
                "f69d8dc0",
                "69846306",
                "6b32529a",
                "a3c45704",
                "ccea2428",
                "ecafed2a",
                "1cc43c48",
                "97ecffbd",
                "3ddceef5")) {
            Path values = Path.of("system-tests/src/test/helm/released/values-" + release + ".yaml");
            Files.writeString(folder.resolve("chart/values.yaml"), Files.readString(values));
            assertEquals(expectedPlain, render(plain), release);
            assertEquals(expectedChanged, render(changed), release);
        }
    }

    @Test
    void refusesToReplaceThePodsOfAReleaseBeforeThePreviousOneWhileTheyRun() throws Exception {
        assertUpgradeIsRefused("1.6.0", "trestle:own", 3, "replicas: 3");
        assertUpgradeIsRefused("1.7.0", "trestle:1.6.0", 3, "replicas: 3");
        assertUpgradeIsRefused("", "trestle:own", 0, "replicas: 2");

        renderUpgrade("1.7.0", "trestle:1.7.0", 3, "replicas: 3, currentRevision: b, updateRevision: b");
        renderUpgrade("1.6.0", "trestle:1.6.0", 0, "");
        renderUpgrade("1.6.0", "trestle:1.6.0", 1, "replicas: 1");
    }

    @Test
    void refusesToFollowAnUnfinishedRolloutOfThePreviousRelease() throws Exception {
        String unfinished = "replicas: 3, currentRevision: a, updateRevision: b";
        assertUpgradeIsRefused("1.7.0", "trestle:1.7.0", 3, unfinished);

        renderUpgrade("1.8.0", "trestle:1.8.0", 3, unfinished);
    }

    private void assertUpgradeIsRefused(String chart, String image, int replicas, String status) {
        String refusal = assertThrows(IOException.class, () -> renderUpgrade(chart, image, replicas, status))
                .getMessage();
        assertTrue(refusal.contains("needs feature level 13"), refusal);
        assertTrue(refusal.contains("kubectl scale statefulset calls --namespace conferencing --replicas=0"), refusal);
    }

    /** Helm finds an installed StatefulSet only in a real Kubernetes, so another template passes one to the check. */
    private void renderUpgrade(String chart, String image, int replicas, String status) throws Exception {
        String installed =
                """
                {metadata: {name: calls, namespace: conferencing, labels: {%s}}, status: {%s},
                 spec: {replicas: %d, template: {spec: {containers: [{image: "%s"}]}}}}
                """.formatted(chart.isEmpty() ? "" : "app.kubernetes.io/version: " + chart, status, replicas, image);
        Files.writeString(folder.resolve("chart/installed"), installed);
        Files.writeString(
                folder.resolve("chart/templates/installed.yaml"),
                "{{- include \"trestle.requireSupportedUpgrade\" (.Files.Get \"installed\" | fromYaml) }}");
        render(LEAST);
    }

    /** A pod is ready (+), not ready (-), stopping (x) or missing (?). */
    @ParameterizedTest
    @CsvSource({
        "+++,",
        "++-,",
        "---,",
        "++,",
        "-++++,",
        "+++--,",
        "-++, calls-0",
        "+?+, calls-1",
        "x++, calls-0",
        "-+-++, calls-0 calls-2"
    })
    void refusesARolloutThatWouldLoseTheQuorum(String pods, String toRepair) throws Exception {
        String pod =
                "{metadata: {%s}, status: {conditions: [{type: Initialized, status: 'True'}, {type: Ready, status: '%s'}]}}";
        List<String> installed = Stream.of(pods.split(""))
                .map(state -> state.equals("?")
                        ? "{}"
                        : pod.formatted(
                                state.equals("x") ? "deletionTimestamp: now" : "",
                                state.equals("-") ? "False" : "True"))
                .toList();
        Files.writeString(folder.resolve("chart/installed"), "pods: " + installed);
        Files.writeString(
                folder.resolve("chart/templates/installed.yaml"),
                "{{- include \"trestle.requireQuorumInRollout\" (set (.Files.Get \"installed\" | fromYaml) \"release\" .Release) }}");

        if (toRepair == null) {
            assertTrue(render(LEAST).contains("type: RollingUpdate"));
        } else {
            String refusal =
                    assertThrows(IOException.class, () -> render(LEAST)).getMessage();
            assertTrue(refusal.contains("\"kubectl delete pod --namespace conferencing " + toRepair + "\""), refusal);
        }
    }

    @Test
    void rejectsUnknownValues() {
        String refusal = assertThrows(IOException.class, () -> render(with("storage.klass=fast")))
                .getMessage();
        assertTrue(refusal.matches("(?is).*additional propert.*klass.*"), refusal);
    }

    @Test
    void aServiceMonitorNeedsAccessToTheMetrics() throws Exception {
        String refusal = assertThrows(IOException.class, () -> render(with("serviceMonitor.enabled=true")))
                .getMessage();
        assertTrue(refusal.contains("set networks or basicAuthSecret"), refusal);

        String full = render(with("serviceMonitor.enabled=true", "serviceMonitor.networks[0]=10.244.0.0/16"));
        assertTrue(full.contains("kind: ServiceMonitor") && full.contains("web.monitors = [\"10.244.0.0/16\"]"), full);
    }

    @Test
    void changedConfigurationRestartsThePodsButMoreNodesDoNot() throws Exception {
        String before = checksum(render(LEAST));
        assertEquals(before, checksum(render(with("nodes=5"))));
        assertNotEquals(before, checksum(render(with("configuration=trestle.log.level = debug"))));
    }

    private static String checksum(String rendered) {
        return rendered.lines()
                .filter(line -> line.contains("checksum/configuration"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void reportsMissingRequiredValues() {
        String refusal = assertThrows(IOException.class, this::render).getMessage();
        assertTrue(refusal.matches("(?s).*(which XMPP domain|where was the image).*"), refusal);
    }
}
