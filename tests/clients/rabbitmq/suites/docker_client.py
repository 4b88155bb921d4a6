"""Takes the place of the module with which aio-pika's tests start RabbitMQ in Docker. The broker runs already."""

from types import SimpleNamespace

ContainerInfo = DockerHostInfo = SimpleNamespace
DockerNotAvailableError = RuntimeError


def check_docker_available():
    return DockerHostInfo()


class DockerClient:
    def __init__(self, _host=None):
        pass

    def run(self, *_given, **_options):
        return ContainerInfo(id="broker", host="127.0.0.1", ports={"5672/tcp": 5672})
