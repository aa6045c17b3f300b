"""Sends examples, checks their responses against the document, and keeps them as starting points for generated requests."""

import collections
from pathlib import Path
from urllib.parse import quote

import schemathesis


class Session:
    def __init__(self, server):
        self.server = server
        config = schemathesis.Config.from_path(Path(__file__).with_name("schemathesis.toml"))
        self.schema = schemathesis.openapi.from_dict(server.document(), config=config)
        paths = self.schema.raw_schema["paths"]
        self.operations = {operation["operationId"]: (path, method) for path in paths for method, operation in paths[path].items()}
        self.examples = collections.defaultdict(list)
        self.statuses = []
        self.failures = []

    def call(self, operation_id, body=None, /, login=None, expect=200, **parameters):
        """Returns `data` of the response, which must have the status `expect`. `parameters` are those of the path and of the query."""
        route, method = self.operations[operation_id]
        operation, token = self.schema[route][method], login or self.server.token
        path = {name: quote(str(value), safe="") for name, value in parameters.items() if f"{{{name}}}" in route}
        query = {name: value for name, value in parameters.items() if name not in path}
        media_types = list(operation.definition.raw.get("requestBody", {}).get("content", {}))
        content = {} if body is None else {"body": body, "media_type": media_types[0]}
        case = operation.Case(path_parameters=path, query=query, **content)
        # schemathesis would encode a text as one YAML string.
        raw = {"data": body.encode()} if isinstance(body, str) else {}
        response = case.call(base_url=self.server.url, headers={"Authorization": f"Bearer {token}"}, **raw)
        self.statuses.append((operation_id, response.status_code))
        if response.status_code != expect:
            self.failures.append(f"{operation_id} {parameters}: status {response.status_code}: {response.text[:600]}")
            return None
        try:
            case.validate_response(response)
        except schemathesis.errors.FailureGroup as group:
            self.failures.extend(f"{operation_id}: {failure}" for failure in group.exceptions)
        example = {"path": path, "query": query, "body": body, "token": token}
        if example not in self.examples[operation_id]:
            self.examples[operation_id].append(example)
        document = response.json() if response.headers["content-type"][0] == "application/json" else None
        return document.get("data") if isinstance(document, dict) else None

    def read_all(self, left_out):
        """Calls each read that needs no parameter and has no example yet."""
        for operation_id, (route, method) in self.operations.items():
            parameters = self.schema.raw_schema["paths"][route][method]["parameters"]
            is_new = operation_id not in self.examples and operation_id not in left_out
            if method == "get" and is_new and not any(parameter.get("required") for parameter in parameters):
                self.call(operation_id)
