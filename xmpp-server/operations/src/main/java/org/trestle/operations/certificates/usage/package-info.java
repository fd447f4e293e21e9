/** Reports which certificates the nodes of the cluster present, and for which services. */
@NullMarked
package org.trestle.operations.certificates.usage;

import org.jspecify.annotations.NullMarked;
