/**
 * Obtains certificates through ACME (RFC 8555). One node orders a single certificate for the whole cluster and stores
 * it in the replicated state. Any node can answer the CA's challenges.
 */
@NullMarked
package org.trestle.operations.certificates.acme;

import org.jspecify.annotations.NullMarked;
