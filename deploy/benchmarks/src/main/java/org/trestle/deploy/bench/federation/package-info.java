/** The benchmark of stanzas between two federated servers. */
@NullMarked
package org.trestle.deploy.bench.federation;

import org.jspecify.annotations.NullMarked;
