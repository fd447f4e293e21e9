/** Records histories under faults, and checks them against the delivery guarantee. */
@NullMarked
package org.trestle.deploy.histories;

import org.jspecify.annotations.NullMarked;
