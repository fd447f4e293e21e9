package org.trestle.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import java.util.regex.Pattern;
import org.trestle.base.io.OutboundGate;

/** The rule that isolates the trial of a restore: a class that opens connections asks the {@link OutboundGate}. */
final class OutboundGateRule {
    /** The calls with which Java and the libraries reach another host. A new library for a network protocol belongs here. */
    private static final Pattern CONNECTS = Pattern.compile(String.join(
            "|",
            "java.net.Socket.<init>\\(java.(lang.String|net.InetAddress).*",
            "javax?.(net|nio)\\..*(Socket|Channel).connect\\(.*",
            "java.(net.(Datagram|Multicast)Socket|nio.channels.DatagramChannel).send\\(.*",
            "java.nio.channels.SocketChannel.open\\(java.net.SocketAddress\\)",
            "javax.net.*SocketFactory.createSocket\\(java.(lang.String|net.InetAddress).*",
            "java.net.URL.(openConnection|openStream|getContent)\\(.*",
            "java.net.http.HttpClient.(newBuilder|newHttpClient)\\(.*",
            "java.sql.DriverManager.getConnection\\(.*",
            "javax.naming.*Initial\\w*Context.<init>.*",
            "(io.netty|com.unboundid|jakarta.mail|org.eclipse.angus|org.apache.sshd)\\..*\\.connect\\(.*",
            "io.netty.channel.socket.DatagramPacket.<init>.*",
            "com.unboundid.ldap.sdk.LDAPConnection(Pool)?.<init>.*",
            "com.nimbusds.oauth2.sdk.http.HTTPRequest.send\\(.*",
            "com.zaxxer.hikari.HikariDataSource.<init>.*",
            "jakarta.mail.Transport.send\\(.*",
            "org.shredzone.acme4j.Session.<init>.*",
            "org.xbill.DNS.(\\w*Resolver|Lookup).<init>.*",
            "software.amazon.awssdk.services\\..*Client.(builder|create)\\(.*"));

    /** The classes whose connections a trial needs, or that never run in one. */
    private static final String EXEMPT = String.join(
            "|",
            // They reach only the members of the cluster.
            "cluster.transport\\..*|operations.diagnostics.probe.TcpConnectProbe",
            // They belong to other programs than the node.
            "(edge|bridge|runtime.shell)\\..*|feature.reachability.probe.OutsideProbe",
            // The relay serves the clients that come to it, and its probe first needs a ProbeConnection.
            "turn.(net|relay)\\..*|turn.probe.RelayReachabilityProbe",
            // It only resets connections that clients have opened to a member of this cluster.
            "operations.floating.SocketProber",
            // A query changes nothing, and the members may have host names.
            "net.dns.DnsClient",
            // A backup has no address of a database, and large archives can be restored only into one.
            "store.postgres.PostgresDatabase",
            // They open no connection: they select a route, open a file, or serve the client of S3ClientFactory.
            "operations.diagnostics.alarms.notify.EhloName|runtime.process.OpenLibraries",
            "store.sqlite\\..*|store.blob.AbortableTlsSocketFactory");

    static final ArchRule RULE = noClasses()
            .that()
            .haveNameNotMatching("org.trestle.(" + EXEMPT + ")(\\$.*)?")
            .and(DescribedPredicate.describe("do not ask the OutboundGate", type -> !asksGate(type)))
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "a connection is opened",
                    access -> CONNECTS.matcher(access.getTarget().getFullName()).matches()))
            .because("the trial of a restore must contact nothing outside itself; use Dialer or OutboundHttpClient");

    private OutboundGateRule() {}

    private static boolean asksGate(JavaClass type) {
        return type.getMethodCallsFromSelf().stream()
                        .anyMatch(call -> call.getTargetOwner().isEquivalentTo(OutboundGate.class))
                || type.getEnclosingClass().filter(OutboundGateRule::asksGate).isPresent();
    }
}
