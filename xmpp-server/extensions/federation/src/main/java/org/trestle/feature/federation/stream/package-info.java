/** Server-to-server connections (RFC 6120): their XML streams, TLS, certificates and dialback keys. */
@NullMarked
package org.trestle.feature.federation.stream;

import org.jspecify.annotations.NullMarked;
