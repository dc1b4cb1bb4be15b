// Operations as the actors use them. The types are in cluster/routing, which splits them and joins their results.
#pragma once

#include "actors/common/tenant_budget.hpp"
#include "cluster/routing/operation.hpp"
