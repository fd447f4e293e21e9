/** Reports which certificates the nodes of the cluster present, and for which services. */
@NullMarked
package org.trestle.node.pki.usage;

import org.jspecify.annotations.NullMarked;
