// zaqar-ui calls success() and error() on the promises of Horizon's HTTP service. AngularJS 1.6 removed both.
(function () {
  "use strict";

  function withCallbacks(promise) {
    promise.success = function (callback) {
      promise.then(function (response) { callback(response.data); }, angular.noop);
      return promise;
    };
    promise.error = function (callback) {
      promise.catch(function (response) { callback(response.data); });
      return promise;
    };
    return promise;
  }

  function decorate(http) {
    ["get", "put", "post", "delete"].forEach(function (method) {
      var send = http[method];
      http[method] = function () {
        return withCallbacks(send.apply(http, arguments));
      };
    });
    return http;
  }

  angular
    .module("burrow.queues", ["horizon.framework"])
    .decorator("horizon.framework.util.http.service", ["$delegate", decorate]);
})();
