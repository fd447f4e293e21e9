package org.trestle.cluster.membership;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;

/** The messages with which a joining node requests admission from a member. */
public final class AdmissionProtocol {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The RPC subject of the admission request. */
    public static final String SUBJECT = "join.hello";

    /**
     * A joining node's request for admission.
     *
     * @param invitation the ID of the invitation; {@link SignedRequest} proves that the node has the invitation's token
     * @param request the certificate request (PKCS #10, PEM) for {@code id}
     * @param level the feature level of the node's release, or 0 for a release before 1.4.0, which states none and is refused
     */
    public record Request(
            String invitation,
            NodeId id,
            String name,
            NodeAddress cluster,
            NodeAddress client,
            byte[] request,
            int level) {

        public byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(invitation);
                out.writeUTF(id.value());
                out.writeUTF(name);
                out.writeUTF(cluster.toString());
                out.writeUTF(client.toString());
                VersionedEncoding.bytes(out, request);
                out.writeBoolean(true); // Release 1.7.0 reads this field, and ignores its value.
                out.writeInt(level);
            });
        }

        public static Request decode(byte[] bytes) {
            return FORMAT.read(
                    bytes,
                    in -> new Request(
                            in.readUTF(),
                            new NodeId(in.readUTF()),
                            in.readUTF(),
                            NodeAddress.parse(in.readUTF(), 1),
                            NodeAddress.parse(in.readUTF(), 1),
                            VersionedEncoding.bytes(in),
                            readLevel(in)));
        }

        private static int readLevel(DataInputStream in) throws IOException {
            in.readBoolean();
            return in.available() > 0 ? in.readInt() : 0;
        }

        @Override
        public String toString() {
            return "Request[invitation=" + invitation + ", id=" + id + ", name=" + name + ", cluster=" + cluster + "]";
        }
    }

    /**
     * A request together with proof that its sender holds the invitation token.
     *
     * @param proof computed from the token, the request and the channel binding
     * @param body the encoded request
     */
    public record SignedRequest(byte[] proof, byte[] body) {
        public byte[] encode() {
            return FORMAT.write(out -> {
                VersionedEncoding.bytes(out, proof);
                VersionedEncoding.bytes(out, body);
            });
        }

        public static SignedRequest decode(byte[] bytes) {
            return FORMAT.read(
                    bytes, in -> new SignedRequest(VersionedEncoding.bytes(in), VersionedEncoding.bytes(in)));
        }

        @Override
        public String toString() {
            return "SignedRequest[" + body.length + " bytes]";
        }
    }

    /** A member as it is described to the joining node. */
    public record Member(NodeId id, String name, NodeAddress cluster, NodeAddress client) {}

    /** The outcome of an admission request. */
    public enum Verdict {
        ADMITTED,
        /** The request cannot be granted now, but a retry may succeed. */
        LATER,
        REFUSED
    }

    /**
     * The response to an admission request.
     *
     * @param reason the reason, unless the node was admitted
     * @param certificate the node's certificate (PEM) if it was admitted
     * @param ca the certificate of the cluster's CA (PEM) if the node was admitted
     * @param members the members to contact if the node was admitted
     */
    public record Response(Verdict verdict, String reason, byte[] certificate, byte[] ca, List<Member> members) {
        private static final int MAX_MEMBERS = 1000;

        public Response {
            members = List.copyOf(members);
        }

        /** Creates a refusal with a message. */
        public static Response refusal(Verdict verdict, String reason) {
            return new Response(verdict, reason, new byte[0], new byte[0], List.of());
        }

        public byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(verdict.name());
                VersionedEncoding.longText(out, reason);
                VersionedEncoding.bytes(out, certificate);
                VersionedEncoding.bytes(out, ca);
                out.writeInt(members.size());
                for (Member member : members) {
                    out.writeUTF(member.id().value());
                    out.writeUTF(member.name());
                    out.writeUTF(member.cluster().toString());
                    out.writeUTF(member.client().toString());
                }
            });
        }

        public static Response decode(byte[] bytes) {
            return FORMAT.read(bytes, in -> {
                Verdict verdict = Verdict.valueOf(in.readUTF());
                String reason = VersionedEncoding.longText(in);
                byte[] certificate = VersionedEncoding.bytes(in);
                byte[] ca = VersionedEncoding.bytes(in);
                int count = in.readInt();
                if (count < 0 || count > MAX_MEMBERS) {
                    throw new IllegalArgumentException(count + " members");
                }
                List<Member> members = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    members.add(new Member(
                            new NodeId(in.readUTF()),
                            in.readUTF(),
                            NodeAddress.parse(in.readUTF(), 1),
                            NodeAddress.parse(in.readUTF(), 1)));
                }
                return new Response(verdict, reason, certificate, ca, members);
            });
        }
    }

    private AdmissionProtocol() {}
}
