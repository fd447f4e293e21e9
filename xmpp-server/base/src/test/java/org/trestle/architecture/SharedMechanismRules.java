package org.trestle.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.crypto.Digests;

/** Rules that recognize a private copy of a shared mechanism. */
final class SharedMechanismRules {
    private static final String CLUSTER = "org.trestle.cluster.";

    static final ArchRule BOUNDED_MAPS = noClasses()
            .that()
            .doNotBelongToAnyOf(BoundedMap.class)
            .should()
            .beAssignableTo(LinkedHashMap.class)
            .orShould()
            .callConstructor(LinkedHashMap.class, int.class, float.class, boolean.class)
            .because("BoundedMap evicts the eldest entry");

    static final ArchRule CONDITIONAL_COMMITS = noClasses()
            .that(DescribedPredicate.describe("count attempts", SharedMechanismRules::countsAttempts))
            .and()
            .haveNameNotMatching(CLUSTER + "task.OptimisticUpdate(\\$.*)?")
            .should()
            .callMethod(CLUSTER + "api.Tables$Outcome", "applied")
            .because("OptimisticUpdate retries a commit after a conflict");

    static final ArchRule LEADER_TASKS = noClasses()
            .that(DescribedPredicate.describe(
                    "may run only while XMPP is enabled", SharedMechanismRules::belongsToXmpp))
            .should()
            .accessField(CLUSTER + "api.NodeRole", "LEADER")
            .orShould()
            .callMethod(CLUSTER + "api.ClusterStatus", "leader")
            .because("the leader may have XMPP disabled, and ClusterTask then lets another node act");

    /** The code that may read the machine's wall clock. None of it dates or expires the cluster's data. */
    private static final String MACHINE_CLOCK_USERS = String.join(
            "|",
            // The clock itself, and the assembly of a node, which passes it to the cluster.
            "base.time.SystemTimers|node.NodeRuntime|node.WitnessWiring",
            // Atomix requires dates in its configurations, and compares its heartbeats with the wall clock.
            "cluster.raft.(MembershipChange|LightweightHeartbeats)",
            // Programs that are no members, and commands that run without a node.
            "(edge|bridge|turn)\\..*|node.TurnMain|operations.diagnostics.doctor.StartupDiagnosis",
            "node.(ConfigurationCheck|DataMain)",
            // This check precedes the opening of the data from which the cluster time follows.
            "cluster.transport.FeatureLevelProbe",
            // Checks of what another program would accept now, and the Date header.
            "feature.reachability.(ServerCertificateTrustCheck|probe\\..*)",
            "operations.diagnostics.probe.ComponentPortProbe|net.RemoteServerTrustManager|net.http.ResponseWriter",
            // Certificates that an operator supplies or creates on this machine, and the one for an ACME challenge.
            "admin.certificates.(PkiCommands|TlsIdentityArgumentLoader)|runtime.pki.Certificates",
            "operations.certificates.acme.AcmeChallengeKeyManager");

    static final ArchRule CLUSTER_TIME = noClasses()
            .that()
            .haveNameNotMatching("org.trestle.(" + MACHINE_CLOCK_USERS + ")(\\$.*)?")
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "the machine's wall clock is read", access -> isMachineClock(access.getTarget())))
            .because("Timers.now is the cluster time, which no single clock can move");

    static final ArchRule DIGESTS = noClasses()
            .that()
            .doNotBelongToAnyOf(Digests.class)
            .and()
            .doNotHaveSimpleName("TlsChannelBindings") // A certificate names its algorithm, which the runtime may lack.
            .should()
            .callMethod(MessageDigest.class, "getInstance", String.class)
            .because("Digests creates them");

    static final ArchRule TRUST_MANAGERS = noClasses()
            .that()
            .doNotBelongToAnyOf(ChainTrustManager.class)
            .and()
            .doNotHaveSimpleName(
                    "RemoteServerTrustManager") // It passes the connection on, so that Java verifies the host name.
            .should()
            .beAssignableTo(TrustManager.class)
            .orShould()
            .callMethod(TrustManagerFactory.class, "getInstance", String.class)
            .because("ChainTrustManager verifies certificates");

    static final ArchRule JSON = noClasses()
            .that()
            .doNotHaveFullyQualifiedName("org.trestle.protocol.json.Json")
            .should()
            .callCodeUnitWhere(DescribedPredicate.describe(
                    "a JSON factory is created or used",
                    call -> call.getTargetOwner().getSimpleName().equals("JsonFactory")))
            .because("Json has the factory");

    static final List<ArchRule> ALL = List.of(
            BOUNDED_MAPS,
            CONDITIONAL_COMMITS,
            LEADER_TASKS,
            CLUSTER_TIME,
            DIGESTS,
            TRUST_MANAGERS,
            JSON,
            OutboundGateRule.RULE);

    private SharedMechanismRules() {}

    private static boolean isMachineClock(AccessTarget target) {
        return target.getFullName()
                .matches("java.lang.System.currentTimeMillis\\(\\)|java.time.\\w+.(now|system\\w*)\\(.*"
                        + "|java.util.(Date.<init>\\(\\)|Calendar.getInstance.*)|java.security.cert.X509Certificate.checkValidity\\(\\)"
                        + "|org.trestle.base.time.SystemTimers.<init>.*");
    }

    private static boolean countsAttempts(JavaClass type) {
        return type.getFields().stream()
                .anyMatch(field -> field.getName().matches("MAX_(.*_)?(ATTEMPTS|CONFLICTS|RETRIES)"));
    }

    /** LDAP, TURN and uploads are features whose tasks run even while XMPP is disabled. */
    private static boolean belongsToXmpp(JavaClass type) {
        return type.getPackageName().matches("org\\.trestle\\.(xmpp|server|feature(?!\\.(ldap|turn|upload)))\\b.*")
                || type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency ->
                                dependency.getTargetClass().getSimpleName().matches("Feature(Services|Context)"));
    }
}
